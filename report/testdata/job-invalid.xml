<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="torture run raft" time="12.345" tests="4" failures="1" errors="0">
  <testsuite name="torture run raft" tests="4" failures="1" errors="0" skipped="2" time="12.345" timestamp="2026-01-02T03:04:05">
    <testcase name="linearizable" classname="raft.register" time="0.000">
      <failure type="nonlinearizable" message="nonlinearizable: op 406 read 7, which op 224 had overwritten before it began"><![CDATA[what happened
  A client of n5 (leader of term 3) at 38.242s read 7, which the “write k0 880” sent to n3 at 16.899s had
    overwritten before it began.
  Of 6 faults up to 38.242s, these are nearest to the anomaly:
    n1 and n2 were killed at 12.100s and restarted by 18.150s
    n2 and n3 were cut off from n1, n4 (leader of term 1) and n5 (follower) between 30.300s and 36.000s
    n2 and n3 were killed at 32.100s and restarted by 38.150s
  n5 became leader of term 3 at 35.000s.
  The broken rule (nonlinearizable): operations must appear to take effect one at a time, each between its
    request and its answer, and no such order gives these answers.

nonlinearizable key k3: op 406 read 7, which op 224 had overwritten before it began
  op   time     process  node  type    content
  224  16.899s  7        n3    invoke  write k0 880
  260  23.735s  7        n3    ok      write k0 880
  400  37.841s  4        n5    invoke  read k0
  406  38.242s  4        n5    ok      read k0 114
lost-write key k3: op 224 was acknowledged, and no later read saw it
  224  16.899s  7  n3  invoke  write k0 880
earlier faults
  10.300s to 16.000s  partition  n1
  12.300s to 18.000s  kill       n1 n2
  14.300s to 20.000s  clock      n1
  30.300s to 36.000s  partition  n2
  32.300s to 38.000s  kill       n2 n3
  34.000s to 40.000s  clock      n2]]></failure>
    </testcase>
    <testcase name="stats" classname="raft.register" time="0.000">
      <skipped type="vacuous" message="nothing was seen of clock"></skipped>
    </testcase>
    <testcase name="panics" classname="raft.register" time="0.000">
      <skipped type="unproven" message="stats: nothing was seen of clock"></skipped>
    </testcase>
    <testcase name="verdict" classname="raft.register" time="12.345"></testcase>
    <system-out><![CDATA[1 run: 1 invalid
and more]]></system-out>
  </testsuite>
</testsuites>
