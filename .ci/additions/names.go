package main

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// declaration describes an exported name.
type declaration struct {
	hasKey bool // the name is a struct field with a json or yaml key
}

// readNames returns the exported names of the packages whose directories match public. The names have the forms
// DIRECTORY, DIRECTORY.Name and DIRECTORY.Type.Member.
func readNames(tree fs.FS, public *regexp.Regexp) (map[string]declaration, error) {
	packages, err := parsePackages(tree, public)
	if err != nil {
		return nil, err
	}
	if len(packages) == 0 {
		return nil, errors.New("-public matches no packages")
	}
	names := map[string]declaration{}
	for dir, p := range packages {
		names[dir] = declaration{}
		for _, name := range p.topLevel {
			if !token.IsExported(name) {
				continue
			}
			names[dir+"."+name] = declaration{}
			for _, m := range p.exportedMembers(name) {
				names[dir+"."+name+"."+m.name] = m.declaration
			}
		}
	}
	return names, nil
}

// parsePackages returns the importable packages whose directories match public, by directory.
func parsePackages(tree fs.FS, public *regexp.Regexp) (map[string]*sourcePackage, error) {
	skipped := []string{".cohort", ".git", "bin", "internal", "node_modules", "testdata"}
	packages := map[string]*sourcePackage{}
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		dir := path.Dir(name)
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains(skipped, entry.Name()):
			return fs.SkipDir
		case path.Ext(name) != ".go", strings.HasSuffix(name, "_test.go"), !public.MatchString(dir):
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
		if err != nil || file.Name.Name == "main" {
			return err
		}
		if packages[dir] == nil {
			packages[dir] = &sourcePackage{members: map[string][]member{}, embedded: map[string][]string{}}
		}
		packages[dir].addFile(file)
		return nil
	})
	return packages, err
}

// sourcePackage has the declarations of a package, whether or not they are exported.
type sourcePackage struct {
	topLevel []string
	members  map[string][]member // by type
	embedded map[string][]string // the unexported types whose members a type also has, by type
}

// member is a field or a method.
type member struct {
	declaration
	name string
}

// exportedMembers returns the exported members of a type, including those that unexported types promote to it.
func (p *sourcePackage) exportedMembers(typeName string) (exported []member) {
	types := []string{typeName}
	for k := 0; k < len(types); k++ {
		types = append(types, subtractNames(p.embedded[types[k]], types)...)
		exported = append(exported, p.members[types[k]]...)
	}
	return slices.DeleteFunc(exported, func(m member) bool { return !token.IsExported(m.name) })
}

func (p *sourcePackage) addFile(file *ast.File) {
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.File, *ast.GenDecl:
			return true
		case *ast.FuncDecl:
			p.addFunction(node)
		case *ast.TypeSpec:
			p.addType(node)
		case *ast.ValueSpec:
			for _, name := range node.Names {
				p.topLevel = append(p.topLevel, name.Name)
			}
		}
		return false
	})
}

func (p *sourcePackage) addFunction(function *ast.FuncDecl) {
	if function.Recv.NumFields() == 0 {
		p.topLevel = append(p.topLevel, function.Name.Name)
		return
	}
	receiver := baseTypeName(function.Recv.List[0].Type)
	p.members[receiver] = append(p.members[receiver], member{name: function.Name.Name})
}

func (p *sourcePackage) addType(spec *ast.TypeSpec) {
	name := spec.Name.Name
	p.topLevel = append(p.topLevel, name)
	switch definition := spec.Type.(type) {
	case *ast.StructType:
		p.addFields(name, definition.Fields)
	case *ast.InterfaceType:
		p.addFields(name, definition.Methods)
	case *ast.Ident:
		if spec.Assign.IsValid() && !definition.IsExported() {
			p.embedded[name] = append(p.embedded[name], definition.Name)
		}
	}
}

func (p *sourcePackage) addFields(typeName string, fields *ast.FieldList) {
	for _, field := range fields.List {
		d := declaration{hasKey: hasKey(field)}
		for _, name := range field.Names {
			p.members[typeName] = append(p.members[typeName], member{d, name.Name})
		}
		if len(field.Names) > 0 {
			continue
		}
		if name := baseTypeName(field.Type); token.IsExported(name) {
			p.members[typeName] = append(p.members[typeName], member{d, name})
		} else {
			p.embedded[typeName] = append(p.embedded[typeName], name)
		}
	}
}

// hasKey reports whether a field's tag makes it part of a JSON or YAML document.
func hasKey(field *ast.Field) bool {
	if field.Tag == nil {
		return false
	}
	tag, _ := strconv.Unquote(field.Tag.Value) // the parser has checked the literal
	return slices.ContainsFunc([]string{"json", "yaml"}, func(format string) bool {
		key := reflect.StructTag(tag).Get(format)
		return key != "" && key != "-"
	})
}

// baseTypeName returns T for types such as T, *T, T[E] and pkg.T, and "" for a type without a name.
func baseTypeName(expr ast.Expr) string {
	switch expr := ast.Unparen(expr).(type) {
	case *ast.Ident:
		return expr.Name
	case *ast.SelectorExpr:
		return expr.Sel.Name
	case *ast.StarExpr:
		return baseTypeName(expr.X)
	case *ast.IndexExpr:
		return baseTypeName(expr.X)
	case *ast.IndexListExpr:
		return baseTypeName(expr.X)
	}
	return ""
}
