package main

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
)

// checkPackages returns the type errors of all packages. Each package must follow its imports.
func checkPackages(target platform, packages []listedPackage) error {
	set := token.NewFileSet()
	checked := map[string]*types.Package{"unsafe": types.Unsafe}
	var problems []error
	for _, p := range packages {
		if checked[p.ImportPath] != nil {
			continue
		}
		files, err := parseFiles(set, p)
		if err != nil {
			return err
		}
		config := types.Config{
			Importer:         importer{checked, p.ImportMap},
			Sizes:            types.SizesFor("gc", target.goarch),
			IgnoreFuncBodies: p.Standard,
			Error:            func(err error) { problems = append(problems, err) },
		}
		checked[p.ImportPath], _ = config.Check(p.ImportPath, set, files, nil) // config.Error has received the errors
	}
	return errors.Join(problems...)
}

func parseFiles(set *token.FileSet, p listedPackage) ([]*ast.File, error) {
	var files []*ast.File
	for _, name := range p.GoFiles {
		file, err := parser.ParseFile(set, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return files, nil
}

// importer resolves the imports of one package.
type importer struct {
	checked   map[string]*types.Package
	importMap map[string]string
}

// Import implements types.Importer.
func (i importer) Import(path string) (*types.Package, error) {
	imported := i.checked[cmp.Or(i.importMap[path], path)]
	if imported == nil {
		return nil, fmt.Errorf("go list did not report the package %s", path)
	}
	return imported, nil
}
