package model

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/modelref"
	"cohort/cli/session"
	"cohort/coordinator/wire"
	"cohort/dataplane/storage/durable"
	"cohort/dkt/checkpoint"
	"cohort/dkt/onnx"
	"cohort/worker/model"
	"cohort/worker/model/kinds"
	"cohort/worker/model/scriptmodel"
)

func (p *program) modelExportCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.StringFlag{Name: "format", Value: "safetensors", Usage: "file `FORMAT`: safetensors or onnx"},
		&cli.StringFlag{Name: "file", Usage: "output `FILE`, or - for stdout (default: NAME-VERSION.FORMAT)"},
	)
	c := p.Command("export", "MODEL", "export a model version as safetensors or ONNX", flags, p.exportModel)
	c.Description = refHelp + `

The version is exported only if it passes "cohort model verify". An ONNX export of a rekt model
takes a student's answers, with their skill and item names and timestamps. You can pass a whole
sequence, or one answer at a time together with the previous state. An ONNX export of a dkt model
takes integers that each encode a skill and whether the answer was correct. A dkt model that uses
difficulty or elapsed time cannot be exported to ONNX. See "cohort docs onnx" for the inputs, the
outputs and a Python example.

A script's model has no such formats. Its files are exported as NAME-VERSION.tar.`
	return c
}

func (p *program) exportModel(c *cli.Context) error {
	write, ending, err := exporterFor(c.String("format"))
	if err != nil {
		return err
	}
	api, v, err := modelref.Version(p.Session, c, currentVersions()...)
	if err != nil {
		return err
	}
	if v.Starter && ending == "onnx" {
		return fmt.Errorf("%s is the starter model, which has no ONNX export: its difficulties are live statistics in the cluster; "+
			"export a trained version", modelref.RefOf(&v.ModelVersion))
	}
	if v.Predictor != nil {
		if c.IsSet("format") {
			return fmt.Errorf("%s is a script's model, whose network cohort does not know; omit --format to export its files",
				modelref.RefOf(&v.ModelVersion))
		}
		write = exportedVersion.archive
		ending = "tar"
	}
	r, err := verifyVersion(c.Context, api, &v.ModelVersion)
	if err != nil {
		return err
	}
	if fault := r.firstError(); fault != nil {
		return fault
	}
	m := exportedVersion{weights: r.weights, window: r.window, version: &v.ModelVersion}
	path := c.String("file")
	if path == "-" {
		return write(m, p.Out)
	}
	if path == "" {
		path = fmt.Sprintf("%s-%d.%s", v.Model, v.Version, ending)
	}
	if err := durable.ReplaceShared(filepath.Dir(path), path, 0o644, func(w io.Writer) error { return write(m, w) }); err != nil {
		return fmt.Errorf("export %s: %w", modelref.RefOf(&v.ModelVersion), err)
	}
	if p.Format == "json" {
		return p.PrintJSON(map[string]any{"model": v.Model, "version": v.Version, "file": path, "weights_sha256": v.WeightsHash})
	}
	if !p.Quiet {
		p.Printf("%s is in %s\n", modelref.RefOf(&v.ModelVersion), path)
	}
	return nil
}

// exportedVersion is a version with its weights file.
type exportedVersion struct {
	weights []byte
	window  int // sequence length used in training, in answers
	version *wire.ModelVersion
}

// exporterFor returns the function that writes a model in the given format, and the format's file extension.
func exporterFor(format string) (write func(exportedVersion, io.Writer) error, ending string, err error) {
	switch format {
	case "safetensors":
		return exportedVersion.safetensors, format, nil
	case "onnx":
		return exportedVersion.onnx, format, nil
	}
	return nil, "", exitcode.Usagef("--format %q is unknown; known: safetensors, onnx", format)
}

func (e exportedVersion) safetensors(w io.Writer) error {
	_, err := w.Write(e.weights)
	return err
}

func (e exportedVersion) archive(w io.Writer) error {
	p, _, err := checkpoint.ReadWeights(bytes.NewReader(e.weights))
	if err != nil {
		return err
	}
	_, err = w.Write(scriptmodel.Archive(p))
	return err
}

func (e exportedVersion) onnx(w io.Writer) error {
	p, m, err := checkpoint.ReadWeights(bytes.NewReader(e.weights))
	if err != nil {
		return err
	}
	kind, _ := kinds.Find(p.Shape.Architecture)
	exporter, ok := kind.(model.Exporter)
	if !ok {
		return fmt.Errorf("%w: %s", onnx.ErrKind, p.Shape.Architecture)
	}
	return exporter.WriteONNX(w, p, m, e.window, map[string]string{
		"model": e.version.Model, "version": fmt.Sprint(e.version.Version), "weights_sha256": e.version.WeightsHash,
	})
}
