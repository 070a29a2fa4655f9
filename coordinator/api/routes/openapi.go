package routes

import (
	_ "embed" // of the description
	"net/http"
)

// openAPI describes all routes. A test makes it from the routes and the types of package wire, and fails
// if it differs.
//
//go:embed openapi.json
var openAPI []byte

func serveOpenAPI(w http.ResponseWriter, _ *http.Request) error {
	w.Header().Set("Content-Type", "application/json")
	_, err := w.Write(openAPI)
	return err
}
