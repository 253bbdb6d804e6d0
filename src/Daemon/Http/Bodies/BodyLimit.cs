namespace Consul.Fast.Daemon.Http;

/// <summary>The size limit for a request body that an endpoint reads into memory.</summary>
/// <param name="Bytes">The maximum length in bytes.</param>
/// <param name="Setting">The configuration key that controls the limit; empty if it is fixed.</param>
internal readonly record struct BodyLimit(long Bytes, string Setting = "")
{
    /// <summary>
    /// The limit for definitions, registrations and all other bodies without a limit of their own. Real bodies are a few kilobytes, rarely
    /// hundreds; the limit for a KV value is an eighth of this.
    /// </summary>
    public static readonly BodyLimit Definition = new(4 * 1024 * 1024);

    /// <summary>Returns the error message for an oversized body.</summary>
    /// <param name="declared">The request's declared length; null for a chunked request.</param>
    public string FormatError(long? declared)
    {
        string body = declared is { } length ? $"Request body({length} bytes)" : "Request body";
        string see = Setting.Length == 0 ? "" : $" See https://www.consul.io/docs/agent/options.html#{Setting}.";
        return $"{body} too large, max size: {Bytes} bytes.{see}";
    }
}

/// <summary>Aborts a handler whose request body exceeds its limit. The message is the response body.</summary>
internal sealed class BodyTooLargeException(string message) : Exception(message);
