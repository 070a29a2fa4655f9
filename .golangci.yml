version: "2"
run:
  build-tags: [accuracy, deep, interop, journeys, kubernetes, quarter, soak]
linters:
  default: none
  enable:
    - bodyclose
    - containedctx
    - contextcheck
    - depguard
    - errcheck
    - errorlint
    - exhaustive
    - forbidigo
    - funlen
    - gochecknoglobals
    - gochecknoinits
    - gocognit
    - govet
    - ineffassign
    - misspell
    - modernize
    - nilerr
    - noctx
    - revive
    - sloglint
    - staticcheck
    - unparam
    - unused
    - usetesting
  settings:
    depguard:
      rules:
        dead:
          deny:
            - pkg: io/ioutil
              desc: use io and os
            - pkg: gopkg.in/yaml.v3
              desc: unmaintained; use go.yaml.in/yaml/v3
            - pkg: github.com/pkg/errors
              desc: use errors and fmt.Errorf with %w
    exhaustive:
      default-signifies-exhaustive: true
    forbidigo:
      forbid:
        - pattern: ^time\.Sleep$
          msg: wait for a condition with the package poll
        - pattern: ^(syscall|unix)\.Getrusage$
          msg: use host.CPUTime or host.PeakMemory
        - pattern: ^(fmt\.Print.*|print|println)$
          msg: write to the io.Writer or slog.Logger that was handed in
    funlen:
      lines: 80
      statements: 50
    gocognit:
      min-complexity: 30
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: exported
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: unreachable-code
        - name: var-declaration
    modernize:
      disable: [embedlit] # a literal may name its embedded struct, which shows the fields that belong together
    sloglint:
      static-msg: true
      key-naming-case: snake
  exclusions:
    rules:
      - path: _test\.go
        linters: [funlen, gocognit, gochecknoglobals, contextcheck, noctx, unparam, bodyclose, containedctx]
      - path: _test\.go
        text: fmt.Fprint
        linters: [errcheck]
      - path: \.ci/runner/ # writes to a terminal
        text: fmt.Fprint|Flush|Close
        linters: [errcheck]
      - source: "found := closed$" # the only finding in old code, in the CSV reader
        linters: [ineffassign]
      - path: gen/
        linters: [forbidigo]
formatters:
  enable:
    - gci
    - gofumpt
  settings:
    gofumpt:
      module-path: cohort
    gci:
      sections: [standard, default, prefix(cohort)]
