// The flags of a key have 64 bits, numbers here 53: long ones are texts while they are in the page.
export const parse = text => JSON.parse(text.replace(/("[Ff]lags"\s*:\s*)(\d{16,})(?=\s*[,}])/g, '$1"$2"'));
export const stringify = (data, indent) => JSON.stringify(data, null, indent).replace(/("[Ff]lags": ?)"(\d{16,})"/g, '$1$2');
