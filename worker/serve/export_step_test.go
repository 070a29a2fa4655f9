package serve

import "context"

// RunBinaryStep computes a step as a step stream does, but without a network. It appends the response to room.
func RunBinaryStep(ctx context.Context, r *Replica, payload, room []byte) (out []byte, status int, err error) {
	return r.runBinaryStep(ctx, payload, room)
}
