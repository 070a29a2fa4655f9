// Starts Azurite's blob service. Azurite sends telemetry to Microsoft by default, and the tests must not.
process.argv.push('--disableTelemetry')
await import('azurite/dist/src/blob/main.js')
