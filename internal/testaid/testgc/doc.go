// Package testgc makes the garbage collector run less often in the test programs that
// import it. Simulations and random histories make much garbage, and little that lasts.
// With Go's default, such tests take up to twice as long.
//
// It does nothing under the race detector, which needs several times the memory of the heap.
package testgc
