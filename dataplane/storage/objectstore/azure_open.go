package objectstore

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
)

// azureLogin holds the storage account settings and credentials from the environment.
type azureLogin struct {
	account, key string
	token        string // a SAS token
	connection   map[string]string
	domain       string
	protocol     string
	cdn, local   bool
}

func readAzureLogin() azureLogin {
	l := azureLogin{
		account: os.Getenv("AZURE_STORAGE_ACCOUNT"), key: os.Getenv("AZURE_STORAGE_KEY"),
		token:  strings.TrimPrefix(strings.TrimSpace(os.Getenv("AZURE_STORAGE_SAS_TOKEN")), "?"), // some tools copy the token with a leading "?"
		domain: os.Getenv("AZURE_STORAGE_DOMAIN"), protocol: os.Getenv("AZURE_STORAGE_PROTOCOL"),
		connection: map[string]string{},
	}
	l.cdn, _ = strconv.ParseBool(os.Getenv("AZURE_STORAGE_IS_CDN"))              // an invalid value means false
	l.local, _ = strconv.ParseBool(os.Getenv("AZURE_STORAGE_IS_LOCAL_EMULATOR")) // an invalid value means false
	text := cmp.Or(os.Getenv("AZURE_STORAGE_CONNECTION_STRING"), os.Getenv("AZURE_STORAGEBLOB_CONNECTIONSTRING"))
	for pair := range strings.SplitSeq(text, ";") {
		if name, value, ok := strings.Cut(pair, "="); ok {
			l.connection[name] = value
		}
	}
	l.account = cmp.Or(l.account, l.connection["AccountName"])
	return l
}

// withKey reports whether requests are signed with the key of AZURE_STORAGE_KEY.
func (l *azureLogin) withKey() bool { return os.Getenv("AZURE_STORAGE_ACCOUNT") != "" && l.key != "" }

// azureAccount matches valid storage account names. The name becomes part of the host name, so other characters could
// redirect requests.
var azureAccount = regexp.MustCompile(`^[a-z0-9]{3,24}$`)

// check validates a container's URL.
//
// SAS tokens and identity tokens are bearer credentials, which any recipient can use. With those, the URL in a job file
// must not be able to choose the host. A storage key is never sent and only signs requests, so with a key the URL may
// choose the host.
func (l *azureLogin) check(u *url.URL) error {
	q := u.Query()
	asked := q.Get("storage_account")
	q.Del("storage_account")
	switch {
	case u.Host == "":
		return errors.New("the URL has no container name: use azblob://CONTAINER/PREFIX")
	case asked == "" && l.account == "":
		return errors.New("the storage account is not known: add ?storage_account=… to the URL, or set AZURE_STORAGE_ACCOUNT in the worker's environment")
	case asked != "" && !azureAccount.MatchString(asked):
		return errors.New("storage_account must have 3 to 24 lower-case letters and digits")
	case asked != "" && l.account != "" && asked != l.account && (l.key != "" || l.token != "" || len(l.connection) > 0):
		return errors.New("the credentials in this worker's environment are for another storage account")
	case len(q) > 0 && !l.withKey():
		return errors.New("the URL accepts only the storage_account parameter, unless the worker authenticates with AZURE_STORAGE_ACCOUNT and " +
			"AZURE_STORAGE_KEY: set other options, such as AZURE_STORAGE_DOMAIN, in the worker's environment")
	}
	return nil
}

// override replaces settings with the query parameters of a URL.
func (l *azureLogin) override(query url.Values) error {
	for name := range query {
		value := query.Get(name)
		var err error
		switch name {
		case "storage_account":
			l.account = value
		case "domain":
			l.domain = value
		case "protocol":
			l.protocol = value
		case "cdn":
			l.cdn, err = strconv.ParseBool(value)
		case "localemu":
			l.local, err = strconv.ParseBool(value)
		default:
			return errors.New("the URL has an unknown parameter " + name)
		}
		if err != nil {
			return errors.New(name + " must be true or false")
		}
	}
	return nil
}

// server returns the address of the storage account.
func (l *azureLogin) server() string {
	protocol := cmp.Or(l.protocol, l.connection["DefaultEndpointsProtocol"], "https")
	domain := cmp.Or(l.domain, "blob.core.windows.net")
	switch {
	case strings.HasPrefix(domain, "127.0.0.1"), strings.HasPrefix(domain, "localhost"), l.local:
		return protocol + "://" + domain + "/" + l.account
	case l.cdn:
		return protocol + "://" + domain
	}
	return protocol + "://" + l.account + "." + domain
}

// openAzure opens a container. It authenticates with the account key, a SAS token, a connection string or the
// environment's identity, in that order of preference.
func openAzure(u *url.URL) (service, error) {
	l := readAzureLogin()
	if err := l.check(u); err != nil {
		return nil, &Error{Kind: Refused, Text: err.Error()}
	}
	if err := l.override(u.Query()); err != nil {
		return nil, &Error{Kind: Refused, Text: err.Error()}
	}
	b := &azureBucket{client: client{http: newHTTPClient(), attempts: defaultAttempts, sign: leaveUnsigned}}
	server := l.server()
	switch {
	case l.withKey():
	case l.token != "":
		b.token = l.token
	case len(l.connection) > 0:
		server = cmp.Or(l.connection["BlobEndpoint"], cmp.Or(l.connection["DefaultEndpointsProtocol"], "https")+"://"+l.account+".blob."+cmp.Or(l.connection["EndpointSuffix"], "core.windows.net"))
		l.key = l.connection["AccountKey"]
		b.token = strings.TrimPrefix(l.connection["SharedAccessSignature"], "?")
		if l.key == "" && b.token == "" {
			return nil, &Error{Kind: Refused, Text: "AZURE_STORAGE_CONNECTION_STRING has neither AccountKey nor SharedAccessSignature"}
		}
	default:
		identity, err := azidentity.NewDefaultAzureCredential(nil)
		if err != nil {
			return nil, &Error{Kind: NoLogin, Text: "the Azure identity of this worker's environment cannot be read"}
		}
		b.sign = (&azureIdentity{source: identity}).sign
	}
	at, err := url.Parse(strings.TrimSuffix(server, "/"))
	if err != nil || at.Host == "" || (at.Scheme != "https" && at.Scheme != "http") {
		return nil, &Error{Kind: Refused, Text: "the address of the storage account is not valid: protocol must be http or https, and domain must be " +
			"a host such as blob.core.windows.net"}
	}
	if l.key != "" {
		key, err := base64.StdEncoding.DecodeString(l.key)
		if err != nil {
			return nil, &Error{Kind: Refused, Text: "the key of the storage account is not in base64"}
		}
		b.sign = signAzure(l.account, key)
	}
	b.address = at.String() + "/" + escapePath(u.Host)
	return b, nil
}

// signAzure returns a function that signs requests with the key of a storage account ("Shared Key").
func signAzure(account string, key []byte) func(*http.Request, []byte) error {
	return func(r *http.Request, body []byte) error {
		r.Header.Set("X-Ms-Date", time.Now().UTC().Format(http.TimeFormat))
		length := ""
		if len(body) > 0 {
			length = strconv.Itoa(len(body))
		}
		h := r.Header
		lines := []string{
			r.Method, h.Get("Content-Encoding"), h.Get("Content-Language"), length, h.Get("Content-MD5"), h.Get("Content-Type"), "",
			h.Get("If-Modified-Since"), h.Get("If-Match"), h.Get("If-None-Match"), h.Get("If-Unmodified-Since"), h.Get("Range"),
		}
		for _, name := range slices.Sorted(maps.Keys(h)) {
			if strings.HasPrefix(name, "X-Ms-") {
				lines = append(lines, strings.ToLower(name)+":"+h.Get(name))
			}
		}
		lines = append(lines, "/"+account+r.URL.EscapedPath())
		query := r.URL.Query()
		for _, name := range slices.Sorted(maps.Keys(query)) {
			lines = append(lines, name+":"+query.Get(name))
		}
		sum := hmac.New(sha256.New, key)
		_, _ = sum.Write([]byte(strings.Join(lines, "\n"))) // never fails
		h.Set("Authorization", "SharedKey "+account+":"+base64.StdEncoding.EncodeToString(sum.Sum(nil)))
		return nil
	}
}

// azureIdentity adds a cached identity token to requests.
type azureIdentity struct {
	source azcore.TokenCredential
	mu     sync.Mutex // guards token
	token  azcore.AccessToken
}

// tokenRenewalMargin is how long before its expiry a cached token is renewed.
const tokenRenewalMargin = 5 * time.Minute

func (i *azureIdentity) sign(r *http.Request, _ []byte) error {
	if r.URL.Scheme != "https" {
		return &Error{Kind: Refused, Text: "an identity token can be sent only over https"}
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if time.Until(i.token.ExpiresOn) < tokenRenewalMargin {
		token, err := i.source.GetToken(r.Context(), policy.TokenRequestOptions{Scopes: []string{"https://storage.azure.com/.default"}})
		if err != nil {
			return azureLoginError(err)
		}
		i.token = token
	}
	r.Header.Set("Authorization", "Bearer "+i.token.Token)
	return nil
}

// azureLoginError classifies a failure to get a token. The SDK drops the underlying error of a failed connection, so it
// cannot be reported.
func azureLoginError(err error) *Error {
	failed, ok := errors.AsType[*azidentity.AuthenticationFailedError](err)
	switch {
	case ok && failed.RawResponse != nil:
		return tokenRefusal(failed.RawResponse)
	case ok, strings.Contains(err.Error(), "managed identity timed out"):
		return temporaryLoginError("Azure's token service is not reachable")
	}
	return &Error{Kind: NoLogin, Text: "there is no Azure identity"}
}
