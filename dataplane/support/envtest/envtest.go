// Package envtest isolates tests from the environment of the machine that runs them. Clients of cloud services read
// many variables and files, and a variable that happens to be set can hide a bug.
package envtest

import (
	"os"
	"strings"
)

// Clear removes all environment variables except those that the tests themselves need, and disables the lookup of
// credentials at cloud metadata services. Without HOME, no client finds its configuration files. Call Clear from TestMain.
func Clear() {
	inherited := os.Environ()
	os.Clearenv()
	for _, entry := range inherited {
		name, value, _ := strings.Cut(entry, "=")
		configuresTests := strings.HasPrefix(name, "COHORT_") && !isUserSetting(name)
		if name == "PATH" || name == "TMPDIR" || configuresTests {
			setVariable(name, value)
		}
	}
	// Removing HOME is not enough for the AWS SDK, which then finds the home directory in the user database.
	setVariable("AWS_CONFIG_FILE", os.DevNull)
	setVariable("AWS_SHARED_CREDENTIALS_FILE", os.DevNull)
	setVariable("AWS_EC2_METADATA_DISABLED", "true")
	setVariable("AZURE_TOKEN_CREDENTIALS", "EnvironmentCredential")
	// Google's client asks the metadata service only if this variable is empty.
	setVariable("GOOGLE_APPLICATION_CREDENTIALS", os.DevNull)
}

func setVariable(name, value string) { must(os.Setenv(name, value)) }
