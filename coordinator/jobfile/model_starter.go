package jobfile

// Starter is the kind of the model that a course uses before it has data. It is an Elo-like rating, and is never trained.
const Starter = "starter"

var _ = DefineModel(ModelKind{
	Name: Starter, Items: true, Mastery: true, CPUOnly: true, Untrained: true,
	Defaults: func(s *Spec) { s.Model = ModelSpec{Kind: Starter} },
})
