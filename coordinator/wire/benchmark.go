package wire

// BenchmarkSuffix follows the job file's name in the name of a benchmark job. A job file cannot have such a name, so a benchmark
// is never taken for a run of a pipeline.
const BenchmarkSuffix = "~bench"

// BenchmarkRequest submits one job of a benchmark. The first job of a benchmark only reads the data. Each later job runs the
// stages up to the evaluation on that data, without the cache.
type BenchmarkRequest struct {
	// Spec is a job file of kind train or pipeline, as in SubmitRequest. It is ignored if Input is set.
	Spec string `json:"spec,omitempty"`
	// Input is the ID of an earlier benchmark job. The new job takes its job file and its data.
	Input string `json:"input,omitempty"`
	// Workers is the number of workers to use. With 0, the job only reads the data.
	Workers int    `json:"workers,omitempty"`
	GPU     string `json:"gpu,omitempty"`    // replaces train.gpu
	Epochs  int    `json:"epochs,omitempty"` // replaces train.epochs
}
