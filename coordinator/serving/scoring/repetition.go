package scoring

// HeaderQueueTime in a request asks a replica how long the request has waited for other requests. The same header in the
// response has the estimate in microseconds.
const HeaderQueueTime = "Cohort-Queue-Time"

// UncachedPrefix marks a wire.StepRequest.Student that is used only once, so a replica need not cache its state. No student's ID has
// a zero byte.
const UncachedPrefix = "\x00uncached "
