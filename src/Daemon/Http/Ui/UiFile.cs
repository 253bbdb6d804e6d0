using System.Security.Cryptography;

namespace Consul.Fast.Daemon.Http.Ui;

/// <summary>A web UI asset, ready to be sent.</summary>
/// <param name="ETag">The ETag of the uncompressed content. The gzip response uses a different ETag.</param>
internal sealed record UiFile(string ContentType, byte[] Text, byte[] Gzip, string ETag)
{
    private const int TagBytes = 6;

    /// <summary>Returns a short hash of the content.</summary>
    public static string GetTag(ReadOnlySpan<byte> content) => Convert.ToHexStringLower(SHA256.HashData(content).AsSpan(0, TagBytes));

    /// <summary>Returns the content type for a file name.</summary>
    public static string GetType(string name) => Path.GetExtension(name).ToLowerInvariant() switch
    {
        ".html" => "text/html; charset=utf-8",
        ".js" or ".mjs" => "text/javascript; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".svg" => "image/svg+xml",
        ".json" or ".map" => "application/json",
        ".txt" => "text/plain; charset=utf-8",
        ".png" => "image/png",
        ".jpg" => "image/jpeg",
        ".ico" => "image/x-icon",
        ".woff2" => "font/woff2",
        ".woff" => "font/woff",
        ".wasm" => "application/wasm",
        _ => "application/octet-stream",
    };
}
