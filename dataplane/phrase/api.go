package phrase

// Errors of the API to which clients add advice. Each shares its code with other errors.
const (
	NoCoordinator  Template = "no coordinator responds: %s"
	NoResponse     Template = "does not respond" // follows the name of a coordinator
	Changed        Template = "%s has changed"
	OverrideDenied Template = "only an admin may override gates"
)
