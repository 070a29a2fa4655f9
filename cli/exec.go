package cli

import (
	"fmt"

	"cohort/coordinator/jobfile"

	"github.com/urfave/cli/v2"
)

// execFiles are the inputs of commands that name files of the client's.
func execFiles(spec *jobfile.Spec) []clientFile {
	var files []clientFile
	names := spec.StageNames()
	for k := range spec.Stages {
		inputs := spec.Stages[k].Exec.Inputs
		for j := range inputs {
			if _, _, ok := names.Output(inputs[j].From); ok || jobfile.Stored(inputs[j].From) {
				continue
			}
			// The command knows the file by its name in the folder.
			files = append(files, clientFile{
				key: fmt.Sprintf("stages[%d].exec.inputs[%d].from", k, j), path: &inputs[j].From, name: new(string),
			})
		}
	}
	return files
}

// execFlag allows commands on workers in the process.
func execFlag() cli.Flag {
	return &cli.StringSliceFlag{Name: "exec", Usage: "allow \"exec\" stages to run `PROGRAM`, given as a name or as a pattern that matches absolute paths (repeatable)"}
}
