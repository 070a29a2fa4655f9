// Package apply reconciles a cluster's schedules, deployments and alerts with the files in a
// directory. It reads and validates all files before it changes anything.
package apply

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"cohort/cli/jobtext"
	"cohort/coordinator/jobfile"
)

// Directory holds the desired state that a set of files declares.
type Directory struct {
	Warnings []string // each begins with the path of its file

	schedules   []scheduleFile
	deployments []deploymentFile
	alerts      *alertsFile // nil if no file has an alerts section
}

type scheduleFile struct {
	path string
	spec jobfile.Spec
}

// deploymentFile declares which version of a model is served, and its deployment settings.
type deploymentFile struct {
	path       string
	Deployment struct {
		Model   string `yaml:"model"`
		Version string `yaml:"version"` // a number, a stage or an alias
	} `yaml:"deployment"`
	Deploy jobfile.DeploySpec `yaml:"deploy"`
}

type alertsFile struct{ path, text string }

// Read reads one file, or all .yaml and .yml files under a directory. Its error lists the problems in all files.
func Read(path string) (*Directory, error) {
	paths, err := listFiles(path)
	if err != nil {
		return nil, err
	}
	f := &Directory{}
	faults := []jobfile.Fault{}
	for _, one := range paths {
		err := f.add(one)
		if spec, ok := errors.AsType[*jobfile.SpecError](err); ok {
			faults = append(faults, spec.Faults...)
		} else if err != nil {
			faults = append(faults, jobfile.Fault{Where: one, Text: err.Error()})
		}
	}
	faults = append(faults, f.findDuplicates()...)
	if len(faults) > 0 {
		return nil, &jobfile.SpecError{Faults: faults}
	}
	return f, nil
}

func listFiles(path string) (paths []string, err error) {
	err = filepath.WalkDir(path, func(at string, d fs.DirEntry, err error) error {
		switch ext := filepath.Ext(at); {
		case err != nil:
			return err
		case d.IsDir() && at != path && strings.HasPrefix(d.Name(), "."):
			return fs.SkipDir // skip hidden directories, such as .git
		case !d.IsDir() && (ext == ".yaml" || ext == ".yml" || at == path):
			paths = append(paths, at)
		}
		return nil
	})
	if err == nil && len(paths) == 0 {
		return nil, fmt.Errorf("%s contains no .yaml files", path)
	}
	return paths, err
}

// add reads one file. Its top-level keys determine whether it declares alerts, a deployment or a schedule.
func (f *Directory) add(path string) error {
	text, err := jobtext.ReadFile(path)
	if err != nil {
		return err
	}
	keys := map[string]yaml.Node{}
	_ = yaml.Unmarshal(text, &keys) // the parsers below report syntax errors
	if _, ok := keys["alerts"]; ok {
		if f.alerts != nil {
			return fmt.Errorf("only one file may have an alerts section, and %s already has one", f.alerts.path)
		}
		f.alerts = &alertsFile{path, string(text)}
		_, err := jobfile.ParseAlerts(path, text)
		return err
	}
	if _, ok := keys["deployment"]; ok {
		return f.addDeployment(path, text, keys["deploy"])
	}
	spec, err := jobfile.ParseSpec(path, text)
	if err == nil && spec.Schedule.Cron == "" {
		err = errors.New("the job has no schedule; add one, or run the job once with \"cohort job run\"")
	}
	f.schedules = append(f.schedules, scheduleFile{path, spec})
	f.addWarnings(path, jobfile.Warnings(text, time.Now()))
	return jobtext.ExplainError(text, err)
}

func (f *Directory) addWarnings(path string, warnings []string) {
	for _, w := range warnings {
		f.Warnings = append(f.Warnings, path+": "+w)
	}
}

// addDeployment reads a deployment file. section is the value of its "deploy" key.
func (f *Directory) addDeployment(path string, text []byte, section yaml.Node) error {
	d := deploymentFile{path: path, Deploy: jobfile.DefaultDeploy()}
	d.Deployment.Version = "production"
	err := jobfile.ParseChecked(path, text, &d, func(note jobfile.Noter) {
		if d.Deployment.Model == "" {
			note("deployment.model", "is missing")
		}
	})
	if err == nil {
		err = d.Deploy.Check("deploy")
	}
	f.deployments = append(f.deployments, d)
	var written map[string]any
	_ = section.Decode(&written) // ParseChecked above has already reported a malformed section
	f.addWarnings(path, d.Deploy.Warnings(func(key string) bool { return written[key] != nil }))
	return err
}

// findDuplicates returns a fault for each schedule or deployment that an earlier file already defines.
func (f *Directory) findDuplicates() (faults []jobfile.Fault) {
	first := map[string]string{}
	check := func(what, path string) {
		if other, ok := first[what]; ok {
			faults = append(faults, jobfile.Fault{Where: path, Text: fmt.Sprintf("%s is also defined in %s", what, other)})
			return
		}
		first[what] = path
	}
	for _, s := range f.schedules {
		if s.spec.Name != "" {
			check("schedule "+s.spec.Name, s.path)
		}
	}
	for _, d := range f.deployments {
		if d.Deployment.Model != "" {
			check("the deployment of "+d.Deployment.Model, d.path)
		}
	}
	return faults
}

// names returns the sorted names of the declared schedules.
func (f *Directory) names() []string {
	names := make([]string, len(f.schedules))
	for k, s := range f.schedules {
		names[k] = s.spec.Name
	}
	slices.Sort(names)
	return names
}
