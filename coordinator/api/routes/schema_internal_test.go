package routes

import (
	"cmp"
	"encoding/json"
	"go/ast"
	"go/doc/comment"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

// object is a JSON object.
type object = map[string]any

// schemas generates JSON Schemas (2020-12, as in OpenAPI 3.1) for Go types. Named structs become components, and the
// comments of types and fields become descriptions.
type schemas struct {
	t          *testing.T
	components object
	types      map[string]reflect.Type
	comments   map[string]map[string]string // by package, then by type or type.field
	request    bool                         // true while generating request schemas, where only pointer fields may be marked as required
}

func newSchemas(t *testing.T) *schemas {
	return &schemas{t: t, components: object{}, types: map[string]reflect.Type{}, comments: map[string]map[string]string{}}
}

// of returns the schema of a type.
func (s *schemas) of(t reflect.Type) object {
	switch t {
	case reflect.TypeFor[json.RawMessage]():
		return object{}
	case reflect.TypeFor[[]byte]():
		return object{"type": "string", "contentEncoding": "base64"}
	case reflect.TypeFor[wire.RawResult]():
		s.of(reflect.TypeFor[wire.JobResult]())                 // names the type for clients
		result := s.structOf(reflect.TypeFor[wire.JobResult]()) // unlike a reference, this can stay "object or null"
		result["additionalProperties"] = object{}               // the fields of custom stages
		return result
	case reflect.TypeFor[wire.SkillList]():
		return s.of(reflect.TypeFor[[]string]())
	case reflect.TypeFor[wire.SkillName]():
		return object{"type": []string{"string", "number"}}
	}
	switch t.Kind() {
	case reflect.Pointer:
		return s.of(t.Elem())
	case reflect.Bool:
		return object{"type": "boolean"}
	case reflect.String:
		return object{"type": "string"}
	case reflect.Float32, reflect.Float64:
		return object{"type": "number"}
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return object{"type": "integer"}
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return object{"type": "integer", "minimum": 0}
	case reflect.Slice, reflect.Array:
		return object{"type": "array", "items": s.of(t.Elem())}
	case reflect.Map:
		return object{"type": "object", "additionalProperties": s.of(t.Elem())}
	case reflect.Interface:
		return object{}
	case reflect.Struct:
		if t.Name() == "" {
			return s.structOf(t)
		}
		if had := s.types[t.Name()]; had == nil {
			s.types[t.Name()] = t
			s.components[t.Name()] = s.structOf(t)
		} else if had != t {
			s.t.Errorf("two types are called %s: %s and %s", t.Name(), had.PkgPath(), t.PkgPath())
		}
		return object{"$ref": "#/components/schemas/" + t.Name()}
	default:
		s.t.Errorf("type %s has no schema", t)
		return nil
	}
}

// structOf returns the schema of a struct's fields, including the fields of embedded structs.
func (s *schemas) structOf(t reflect.Type) object {
	properties, depth, required := object{}, map[string]int{}, []string{}
	for _, f := range reflect.VisibleFields(t) {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if !f.IsExported() || name == "-" || f.Anonymous && name == "" {
			continue
		}
		name = cmp.Or(name, f.Name)
		if d, had := depth[name]; had && d <= len(f.Index) {
			continue // an outer field with the same name shadows this field
		}
		depth[name] = len(f.Index)
		schema, optional := s.of(f.Type), strings.Contains(options, "omit")
		kind := f.Type.Kind()
		canBeNull := kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map
		if canBeNull && !optional && !s.request {
			schema = orNull(schema)
		}
		if text := s.commentOf(t, f); text != "" {
			schema["description"] = text
		}
		if !optional && (!s.request || kind == reflect.Pointer) {
			required = append(required, name)
		}
		properties[name] = schema
	}
	out := object{"type": "object", "properties": properties}
	if len(required) > 0 {
		out["required"] = required
	}
	if text := s.readComments(t.PkgPath())[t.Name()]; text != "" && t.Name() != "" {
		out["description"] = text
	}
	return out
}

// orNull extends a schema to also accept null.
func orNull(schema object) object {
	if kind, ok := schema["type"].(string); ok {
		schema = maps.Clone(schema)
		schema["type"] = []string{kind, "null"}
		return schema
	}
	if len(schema) == 0 {
		return schema
	}
	return object{"anyOf": []any{schema, object{"type": "null"}}}
}

// commentOf returns the comment of a field, which may belong to an embedded struct.
func (s *schemas) commentOf(t reflect.Type, f reflect.StructField) string {
	for _, k := range f.Index[:len(f.Index)-1] {
		if t = t.Field(k).Type; t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
	}
	return s.readComments(t.PkgPath())[t.Name()+"."+f.Name]
}

// readComments returns the comments of a package's types and fields.
func (s *schemas) readComments(pkg string) map[string]string {
	if found := s.comments[pkg]; found != nil || pkg == "" {
		return found
	}
	found := map[string]string{}
	s.comments[pkg] = found
	paths, err := filepath.Glob(filepath.Join("../../..", strings.TrimPrefix(pkg, "cohort/"), "*.go"))
	if err != nil || len(paths) == 0 {
		s.t.Fatalf("no sources of %s: %v", pkg, err)
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			s.t.Fatal(err)
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.ParseComments)
		if err != nil {
			s.t.Fatal(err)
		}
		for _, d := range file.Decls {
			if d, ok := d.(*ast.GenDecl); ok {
				addComments(found, d)
			}
		}
	}
	return found
}

// addComments adds the comments of the types of a declaration, and of their fields.
func addComments(to map[string]string, d *ast.GenDecl) {
	for _, spec := range d.Specs {
		t, ok := spec.(*ast.TypeSpec)
		if !ok {
			continue
		}
		to[t.Name.Name] = plainText(t.Doc, d.Doc)
		if of, ok := t.Type.(*ast.StructType); ok {
			for _, f := range of.Fields.List {
				for _, name := range f.Names {
					to[t.Name.Name+"."+name.Name] = plainText(f.Doc, f.Comment)
				}
			}
		}
	}
}

// plainText returns the first non-empty comment as one paragraph.
func plainText(groups ...*ast.CommentGroup) string {
	for _, g := range groups {
		if text := g.Text(); text != "" {
			var p comment.Parser
			return strings.Join(strings.Fields(string((&comment.Printer{}).Text(p.Parse(text)))), " ")
		}
	}
	return ""
}
