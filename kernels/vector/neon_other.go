//go:build !arm64

package vector

func hasNEON() bool { return false }

type neon struct{ portable }
