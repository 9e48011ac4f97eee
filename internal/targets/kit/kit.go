// Package kit holds the building blocks that nodes of several targets share:
//
//   - objects that clients read and change
//   - a log on disk
//   - pending client requests and retries
//   - version vectors
//   - shards, which divide keys among nodes
//
// All of it is plain data. Nothing here sends messages, and only the functions with a
// node.Env parameter read the disk or answer clients.
package kit
