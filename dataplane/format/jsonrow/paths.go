package jsonrow

// MaxPath is the maximum length, in bytes, of the paths that Paths returns.
const MaxPath = 256

// Paths returns the keys of a JSON object in their order, with nested keys as dotted paths. It stops at a syntax error.
func Paths(object string) (all []string) {
	p := parser{s: object}
	p.visitPaths("", func(path string) { all = append(all, path) })
	return all
}

// visitPaths reads a value. If it is an object, visitPaths calls visit with the path of each key in it.
func (p *parser) visitPaths(prefix string, visit func(string)) bool {
	if len(prefix) > MaxPath || !p.consume('{') {
		return p.skip(0)
	}
	for !p.consume('}') {
		if p.at == len(p.s) || p.s[p.at] != '"' {
			return false
		}
		key, ok := p.parseString()
		if !ok || !p.consume(':') {
			return false
		}
		path := prefix + key
		if len(path) <= MaxPath {
			visit(path)
		}
		if !p.visitPaths(path+".", visit) {
			return false
		}
		p.consume(',')
	}
	return true
}
