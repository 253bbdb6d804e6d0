using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Watch;

/// <summary>The <c>http_handler_config</c> of a watch.</summary>
internal sealed record HttpHandlerConfig(
    string Path, string Method, TimeSpan Timeout, IReadOnlyList<KeyValuePair<string, string>> Header, bool TlsSkipVerify)
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Parses the handler configuration. Throws <see cref="WatchException"/> if it is invalid.</summary>
    public static HttpHandlerConfig Read(object? value)
    {
        // An HCL block decodes as a single-element list.
        if (value is IReadOnlyList<object?> { Count: 1 } list) value = list[0];
        if (value is not FreeMap map) throw new WatchException("Expecting http_handler_config to be a map");
        // Unlike all other watch parameters, these keys are case-insensitive.
        var fields = new WatchParameters(map.Pairs.Select(static pair => KeyValuePair.Create(pair.Key.ToLowerInvariant(), pair.Value)));
        string path = fields.Text("path");
        if (path.Length == 0) throw new WatchException("Requires 'path' to be set");
        string method = fields.Text("method");
        long timeout = 0;
        if (fields.Text("timeout") is { Length: > 0 } text && !GoDuration.TryParse(text, out timeout, out string error))
        {
            throw new WatchException($"Failed to parse timeout: {error}");
        }

        return new HttpHandlerConfig(
            path, method.Length > 0 ? method : "POST", timeout > 0 ? GoDuration.ToTimeSpan(timeout) : DefaultTimeout,
            [.. Headers(fields.Take("header"))], fields.Flag("tls_skip_verify"));
    }

    private static IEnumerable<KeyValuePair<string, string>> Headers(object? value)
    {
        if (value is IReadOnlyList<object?> { Count: 1 } list) value = list[0];
        if (value is null) return [];
        if (value is not FreeMap map) throw new WatchException("Expecting header to be a map");
        return map.Pairs.SelectMany(static pair => (WatchParameters.GetTexts(pair.Value)
            ?? throw new WatchException($"Expecting header {pair.Key} to be a list of strings"))
            .Select(text => KeyValuePair.Create(pair.Key, text)));
    }
}
