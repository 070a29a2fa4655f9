package state

// HeldBack has the stages of a job that wait although workers have room for them, by name. Only the leader's scheduler knows them.
type HeldBack map[string]Hold

// A Hold says who keeps the room for which a stage waits.
type Hold struct {
	// Job has reserved the room. It is "" if the room is kept for a stage that waits for a GPU or must run alone.
	Job string
	// IsPatient is true if idle tasks of Job occupy the room, while their stage waits to regain its minimum.
	IsPatient bool
	// Awaited is a worker that this stage has lost and that is down, or "".
	Awaited string
}
