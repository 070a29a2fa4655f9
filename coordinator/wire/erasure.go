package wire

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"cohort/dataplane/featurelevel"
)

// ErasureFormat is the format version of erasure certificates.
const ErasureFormat = 1

// ErasureCertificate certifies that a student was erased, and lists the models that were trained on the student's data.
// It does not reveal the student's ID, but anyone who knows an ID can check whether the certificate is for that
// student.
type ErasureCertificate struct {
	FormatVersion int      `json:"format_version"`
	Statement     string   `json:"statement"` // the certificate's content in plain words
	Salt          []byte   `json:"salt"`      // salt of the hashes
	ID            string   `json:"id"`        // salted hash of the student's id; see HashStudent
	Masked        []string `json:"masked"`    // salted hashes of the student's masked ids; see HashMasked
	Requested     int64    `json:"requested_ms"`
	Erased        int64    `json:"erased_ms"`
	Signed        int64    `json:"signed_ms,omitempty"` // the time for which the versions and nodes are described
	// Models lists the models with a version that was, or may have been, trained on the student's data. It omits versions whose
	// weights were deleted before the erasure.
	Models []CleanedModel `json:"models"`
	// Unsearched lists files that clients uploaded. It is unknown whether they contain the student's data.
	Unsearched []UnsearchedFiles `json:"unsearched,omitempty"`
	// Lost lists the files that were written off and could not be searched.
	Lost []LostFile `json:"lost,omitempty"`
	// MLflowUnsearched reports that the records and artifacts of MLflow's clients could not be searched.
	MLflowUnsearched bool `json:"mlflow_unsearched,omitempty"`
	ErasureRemains
	// Exports are the files of scores, predictions, answers and features that left the cluster and may contain the student.
	Exports []Export `json:"exports,omitempty"`
}

// UnsearchedFiles counts the files in one directory that could not be searched.
type UnsearchedFiles struct {
	Location string `json:"location"`
	Files    int    `json:"files"`
	Bytes    int64  `json:"bytes"`
	// Learned means that the files come from an MLflow run that read an erased student's data. They are kept as long as
	// a registered version refers to them.
	Learned bool `json:"learned,omitempty"`
}

// CleanedModel is a model with versions that were trained on an erased student's data.
type CleanedModel struct {
	Model string `json:"model"`
	// Forgotten lists the versions that were trained on the student's data. Their weights are deleted, unless a version without the
	// student has the same weights.
	Forgotten []ForgottenVersion `json:"forgotten"`
	Current   *CurrentVersion    `json:"current,omitempty"` // the production version; nil if there is none, or if it is the starter
}

// ForgottenVersion is a version whose training data included the student.
type ForgottenVersion struct {
	Version     int    `json:"version"`
	WeightsHash string `json:"weights_sha256"`
	// SameAs is a remaining version that has the same weights, although it was trained without the student.
	SameAs int `json:"same_as,omitempty"`
	// SameAsModel is the model of the version SameAs, if that is another model.
	SameAsModel string `json:"same_as_model,omitempty"`
}

// CurrentVersion is a version that was trained without the erased student. Anyone with its data and the mask key can
// reproduce its weights from the job file.
type CurrentVersion struct {
	Version     int    `json:"version"`
	WeightsHash string `json:"weights_sha256"`
	Dataset     string `json:"dataset"` // id of the training dataset
	Events      int64  `json:"events"`
	Students    int64  `json:"students"`
	Mask        string `json:"mask"` // fingerprint of the mask key
	JobFile     string `json:"job_file"`
	// ReadingLevel is the feature level by whose rules the training data was read. It is absent if the version's extraction is lost,
	// and in the certificates of releases before 1.31.
	ReadingLevel int `json:"reading_level,omitempty"`
	// ByScript means that a user's command has fitted the version. Only its number and its hash are then present.
	ByScript bool `json:"by_script,omitempty"`
	// OthersErased is the number of other students who were erased after the training. Reproducing the weights needs their answers.
	OthersErased int `json:"others_erased,omitempty"`
}

// SignedErasure is an erasure certificate signed by a coordinator.
type SignedErasure struct {
	Certificate json.RawMessage `json:"certificate"` // an ErasureCertificate; the signature does not depend on its white space
	Key         string          `json:"key"`         // id of the signing key
	Signature   string          `json:"signature"`   // ed25519, hexadecimal
}

// StudentErasure is the stored certificate of an erased student.
type StudentErasure struct {
	Student string `json:"student"`   // id of the student's erasure record
	Erased  int64  `json:"erased_ms"` // the erasure time in the certificate
	SignedErasure
	Meta
}

// PutErasures stores certificates. A certificate replaces any earlier certificate of the same student.
type PutErasures struct {
	Erasures []StudentErasure `json:"erasures"`
}

// SignErasure signs a certificate.
func SignErasure(c ErasureCertificate, key ed25519.PrivateKey) (s SignedErasure, err error) {
	if s.Certificate, err = json.Marshal(c); err != nil {
		return s, fmt.Errorf("encode certificate: %w", err)
	}
	public, ok := key.Public().(ed25519.PublicKey)
	if !ok {
		return s, errors.New("the signing key is not an ed25519 key")
	}
	text, err := s.signedText()
	if err != nil {
		return s, err
	}
	s.Key = KeyID(public)
	s.Signature = hex.EncodeToString(ed25519.Sign(key, text))
	return s, nil
}

// signedText returns the bytes that the signature covers.
func (s *SignedErasure) signedText() ([]byte, error) {
	var compact bytes.Buffer
	if err := json.Compact(&compact, s.Certificate); err != nil {
		return nil, fmt.Errorf("invalid erasure certificate: %w", err)
	}
	sum := sha256.Sum256(compact.Bytes())
	return []byte("cohort erasure v1\n" + hex.EncodeToString(sum[:]) + "\n"), nil
}

// Open verifies the signature with the public key and returns the certificate.
func (s *SignedErasure) Open(public []byte) (c ErasureCertificate, err error) {
	text, err := s.signedText()
	if err != nil {
		return c, err
	}
	signature, err := hex.DecodeString(s.Signature)
	if err != nil || len(public) != ed25519.PublicKeySize || !ed25519.Verify(public, text, signature) {
		return c, errors.New("the signature does not match key " + KeyID(public) + ": the certificate was altered, or another key signed it")
	}
	if err := json.Unmarshal(s.Certificate, &c); err != nil {
		return c, fmt.Errorf("invalid erasure certificate: %w", err)
	}
	if err := featurelevel.CheckVersion("the certificate's format version", c.FormatVersion, ErasureFormat); err != nil {
		return c, err
	}
	if c.FormatVersion != ErasureFormat {
		return c, fmt.Errorf("the certificate has the invalid format version %d", c.FormatVersion)
	}
	return c, nil
}

// IsOf reports whether the certificate is about the student with the given unmasked id.
func (c *ErasureCertificate) IsOf(student string) bool { return HashStudent(c.Salt, student) == c.ID }
