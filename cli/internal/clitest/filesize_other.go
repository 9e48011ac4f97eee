//go:build !unix

package clitest

func limitFileSize() {}
