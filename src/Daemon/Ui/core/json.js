// KV flags have 64 bits, but JavaScript numbers only 53, so the web UI holds large flags as strings.
export const parse = text => JSON.parse(text.replace(/("[Ff]lags"\s*:\s*)(\d{16,})(?=\s*[,}])/g, '$1"$2"'));
export const stringify = (data, indent) => JSON.stringify(data, null, indent).replace(/("[Ff]lags": ?)"(\d{16,})"/g, '$1$2');
