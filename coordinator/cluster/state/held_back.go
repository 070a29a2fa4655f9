package state

// HeldBack has the stages of a job that wait although workers have room for them. It maps each stage's name to the job that has
// reserved the room, or to "" for a stage that waits for a GPU or must run alone. Only the leader's scheduler knows these stages.
type HeldBack map[string]string
