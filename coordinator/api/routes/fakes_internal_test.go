package routes

import (
	"context"

	"cohort/coordinator/membership"
)

// FakeNode is an Election, a Local and a Workers with fixed results. All its workers are alive.
type FakeNode struct {
	standalone
	Leader        string
	Voters        *membership.Majority
	HasFullDisk   bool
	HealthyPeer   bool
	IsStopping    bool
	ConnectErrors map[string]error // by address
}

func (f FakeNode) LeaderURL() string                   { return f.Leader }
func (f FakeNode) Majority() *membership.Majority      { return f.Voters }
func (f FakeNode) DiskFull() bool                      { return f.HasFullDisk }
func (f FakeNode) HasHealthyPeer(context.Context) bool { return f.HealthyPeer }
func (f FakeNode) Stopping() bool                      { return f.IsStopping }
func (f FakeNode) Alive(string) bool                   { return true }
func (f FakeNode) ConnectError(_, addr string) error   { return f.ConnectErrors[addr] }
