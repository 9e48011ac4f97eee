package faultkind

var Table = table
