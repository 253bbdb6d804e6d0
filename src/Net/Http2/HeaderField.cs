namespace Consul.Fast.Net.Http2;

/// <summary>A header field with a lowercase name.</summary>
public readonly record struct HeaderField(string Name, string Value);
