package stagekind

// Content classifies an input or output of a stage. It determines what happens to the file when a student whose data
// went into it is erased. See package erasure.
type Content int

// The kinds of content.
const (
	ContentDerived    Content = iota // the default: data computed from students' answers; deleted when one of those students is erased
	ContentGeneral                   // no data of individual students: reports, settings, names
	ContentDataset                   // the manifest of a dataset
	ContentExtraction                // the manifest of an extraction
	ContentFolds                     // a fold table with masked student ids
	ContentShards                    // the manifest of a shard set
	ContentFeatures                  // the manifest of a feature set
	ContentUpload                    // a file exactly as a client uploaded it
	ContentLearned                   // weights or a training state
	ContentProfile                   // a dataset's statistics and a sample of its students; the sample never reaches the outputs of a stage that reads the profile
	ContentModel                     // the manifest of a model version
	ContentFileList                  // a list of files in the format of a dataset manifest
	ContentScores                    // the scores of the students in one part of a dataset
)

// contents maps the names of inputs or outputs to their content.
type contents = map[string]Content

// Cleaned is the prefix of the inputs that replace an upload after an erasure has deleted it. Cleaned + "dataset" is the output
// "dataset" of the last stage that read the upload, without the erased students.
const Cleaned = "cleaned_"
