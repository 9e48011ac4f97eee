package raft

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/torture-harness/torture/node"
)

// Transcripts show messages in short form: terms and indexes as TERM/INDEX, and an entry
// with the name and operation of its command.

func (m message) String() string {
	place := fmt.Sprintf("%d/%d", m.Message.GetLogTerm(), m.Message.GetIndex())
	s := fmt.Sprintf("%s term %d", m.Message.GetType(), m.Message.GetTerm())
	switch m.Message.GetType() {
	case pb.MsgApp:
		s += fmt.Sprintf(" after %s commit %d", place, m.Message.GetCommit())
	case pb.MsgAppResp:
		if m.Message.GetReject() {
			return s + fmt.Sprintf(" rejects %d, try %d/%d", m.Message.GetIndex(), m.Message.GetLogTerm(), m.Message.GetRejectHint())
		}
		return s + fmt.Sprintf(" up to %d", m.Message.GetIndex())
	case pb.MsgVote, pb.MsgPreVote:
		return s + " log up to " + place
	case pb.MsgVoteResp, pb.MsgPreVoteResp:
		if m.Message.GetReject() {
			return s + " no"
		}
		return s + " yes"
	case pb.MsgHeartbeat:
		s += fmt.Sprintf(" commit %d", m.Message.GetCommit())
	case pb.MsgSnap:
		at := m.Message.GetSnapshot().GetMetadata()
		return s + fmt.Sprintf(" %d/%d members %v", at.GetTerm(), at.GetIndex(), at.GetConfState().GetVoters())
	case pb.MsgReadIndex:
		return fmt.Sprintf("%s %s", m.Message.GetType(), questionText(m.Message))
	case pb.MsgReadIndexResp:
		return fmt.Sprintf("%s %s: %d", m.Message.GetType(), questionText(m.Message), m.Message.GetIndex())
	case pb.MsgProp:
		s = m.Message.GetType().String()
	}
	if c := m.Message.GetContext(); len(c) == 8 { // the number of a read-index request
		s += fmt.Sprintf(" question %d", binary.LittleEndian.Uint64(c))
	}
	for _, e := range m.Message.GetEntries() {
		s += " [" + entryText(e) + "]"
	}
	return s
}

// questionText describes the purpose of a read-index request.
func questionText(m *pb.Message) string {
	var q question
	must(node.Unmarshal(m.GetEntries()[0].GetData(), &q))
	return fmt.Sprintf("%d.%d", q.Number>>32, uint32(q.Number))
}

func entryText(e *pb.Entry) string {
	at := ""
	if e.GetIndex() > 0 { // otherwise it is a proposal
		at = fmt.Sprintf("%d/%d ", e.GetTerm(), e.GetIndex())
	}
	c := commandOf(e)
	if c.Node != "" || c.Origin == "" {
		return at + c.String()
	}
	return at + strings.Join(slices.DeleteFunc([]string{c.String(), c.F, c.Key, c.Value}, func(s string) bool { return s == "null" }), " ")
}

func (e expelled) String() string { return fmt.Sprintf("expelled as of %d", e.Index) }
