package fact

// Sign is the reason why a line of a log matters.
type Sign string

// The signs in a log.
const (
	SignCrash   Sign = "crash"   // the line says why the process ended
	SignError   Sign = "error"   // the line reports an error that the process has outlived, such as the end of a thread
	SignFrame   Sign = "frame"   // the line is one of the innermost frames of the system's own code, in the stack of a crash or an error
	SignSilence Sign = "silence" // the line is the last one before an unusual silence, which lasts until the end of the run
)
