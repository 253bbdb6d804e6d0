using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.AutoJoin;

/// <summary>
/// One attempt to resolve one entry: a provider's access to settings, variables, files and HTTP. Failures are thrown as
/// <see cref="DiscoveryException"/>.
/// </summary>
internal sealed class CloudLookup(
    JoinEntry entry, DiscoveryEnvironment environment, CredentialCache credentials, WorkQueue blocking, ILogger logger,
    CancellationToken cancellation)
{
    private readonly CloudHttp _http = new(environment);
    private X509Certificate2Collection? _cas;

    public JoinEntry Entry => entry;

    public DiscoveryEnvironment Environment => environment;

    public ILogger Logger => logger;

    public CredentialCache Credentials => credentials;

    /// <summary>Runs calls that block their thread.</summary>
    public WorkQueue Blocking => blocking;

    public DateTimeOffset Now => environment.Time.GetUtcNow();

    /// <summary>Canceled at shutdown.</summary>
    public CancellationToken Cancellation => cancellation;

    /// <summary>Returns an environment variable, or null if it is unset or empty.</summary>
    public string? GetVariable(string name) => environment.Variable(name) is { Length: > 0 } value ? value : null;

    /// <summary>Returns a setting of the entry, or else the first of the variables that is set, or else null.</summary>
    public string? GetSetting(string key, params string[] variables) =>
        entry[key] is { Length: > 0 } value ? value : variables.Select(GetVariable).FirstOrDefault(static value => value is not null);

    public string GetRequired(string key, params string[] variables) =>
        GetSetting(key, variables) ?? throw new DiscoveryException($"{key} is required");

    /// <summary>Returns a path in the home directory, or null if there is none. A system service may start without <c>HOME</c>.</summary>
    public async Task<string?> GetHomePathAsync(string path)
    {
        string home = GetVariable("HOME") ?? GetVariable("USERPROFILE")
            ?? await RunBlockingAsync("the user database", environment.FindHome).ConfigureAwait(false);
        return home.Length > 0 ? Path.Combine(home, path) : null;
    }

    /// <summary>Returns the entry's <c>endpoint</c>, or null if it has none.</summary>
    public string? GetEndpoint() => GetSetting("endpoint") is { } url ? ToBaseUrl("endpoint", url) : null;

    /// <summary>Returns the base URL in a variable, or null if the variable is unset.</summary>
    public string? GetOverride(string variable) => GetVariable(variable) is { } url ? ToBaseUrl(variable, url) : null;

    /// <summary>Validates a URL that paths are appended to, and removes its trailing slashes.</summary>
    /// <param name="name">The URL's source, for the error.</param>
    public static string ToBaseUrl(string name, string text) =>
        ParseUrl(name, text).Query is null ? text.TrimEnd('/') : throw new DiscoveryException($"{name} must not have a query");

    /// <param name="name">The URL's source, for the error.</param>
    public static ProbeUrl ParseUrl(string name, string text) =>
        ProbeUrl.TryParse(text, out ProbeUrl url, out _) && !text.AsSpan().ContainsAny(' ', '#')
        && url is { Scheme: "http" or "https", HostName.Length: > 0, Port: > 0 and <= ushort.MaxValue, UserInfo: null }
            ? url : throw new DiscoveryException($"{name} is not a valid URL; write http://HOST[:PORT] or https://HOST[:PORT]");

    /// <param name="name">The path's source. Errors omit the path, because users sometimes supply the content instead.</param>
    public Task<string> ReadFileAsync(string name, string path) => RunBlockingAsync(name, () => TextFile.Read(path));

    /// <summary>
    /// Returns null if the file does not exist, or if its folder is not visible, as under systemd's <c>ProtectHome</c>. Any other failure
    /// is an error, because ignoring the file would select another identity.
    /// </summary>
    /// <inheritdoc cref="ReadFileAsync" path="/param"/>
    public Task<string?> ReadOptionalFileAsync(string name, string? path) => RunBlockingAsync(name, () =>
    {
        try
        {
            return path is not null && Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(path))) ? TextFile.Read(path) : null;
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    });

    /// <inheritdoc cref="ReadFileAsync" path="/param"/>
    public async Task<string> ReadTokenAsync(string name, string path) => (await ReadFileAsync(name, path).ConfigureAwait(false)).Trim();

    /// <param name="name">The text's source, for the error.</param>
    public static X509Certificate2Collection ParseCertificates(string name, string pem)
    {
        X509Certificate2Collection certificates = [];
        try
        {
            certificates.ImportFromPem(pem);
        }
        catch (CryptographicException)
        {
            throw new DiscoveryException($"{name} contains an invalid certificate");
        }

        return certificates.Count > 0 ? certificates : throw new DiscoveryException($"{name} contains no certificate");
    }

    /// <summary>If the variable names a file, all further requests trust its CAs instead of the system's.</summary>
    public async Task TrustCaFileAsync(string variable)
    {
        if (GetVariable(variable) is not { } path) return;
        _cas = ParseCertificates(variable, await ReadFileAsync(variable, path).ConfigureAwait(false));
    }

    public async Task<string> FetchTextAsync(CloudRequest request) =>
        Encoding.UTF8.GetString(await SendAsync(request).ConfigureAwait(false)).Trim();

    public async Task<DataNode> FetchJsonAsync(CloudRequest request) =>
        JsonTree.Parse(await SendAsync(request).ConfigureAwait(false))
        ?? throw new DiscoveryException($"{request.Action}: the response is not a JSON object");

    public async Task<DataNode> FetchXmlAsync(CloudRequest request) =>
        XmlTree.Parse(await SendAsync(request).ConfigureAwait(false))
        ?? throw new DiscoveryException($"{request.Action}: the response is not XML");

    /// <summary>Returns a cached OAuth 2.0 access token, or requests a new one.</summary>
    /// <param name="identity">Distinguishes the token from those of other entries.</param>
    public async Task<string> GetAccessTokenAsync(string identity, Func<Task<CloudRequest>> createRequest)
    {
        DataNode token = await credentials.GetAsync(identity, FetchAsync, GetExpiry).ConfigureAwait(false);
        return token["access_token"].Text;

        async Task<DataNode> FetchAsync()
        {
            CloudRequest request = await createRequest().ConfigureAwait(false);
            DataNode response = await FetchJsonAsync(request).ConfigureAwait(false);
            return response["access_token"].Text.Length > 0
                ? response : throw new DiscoveryException($"{request.Action}: the response has no access_token");
        }

        DateTimeOffset GetExpiry(DataNode response) =>
            Now.AddSeconds(int.TryParse(response["expires_in"].Text, CultureInfo.InvariantCulture, out int seconds) ? seconds : 0);
    }

    /// <summary>Collects the non-empty values from all pages of a list.</summary>
    /// <param name="fetch">Fetches the page with the given cursor, which is null for the first page.</param>
    /// <param name="next">Returns the cursor of the following page; empty after the last page.</param>
    public static async Task<List<string>> ReadPagesAsync(
        Func<string?, Task<DataNode>> fetch, Func<DataNode, string> next, Func<DataNode, IEnumerable<string>> select)
    {
        List<string> values = [];
        HashSet<string> cursors = [];
        string? cursor = null;
        do
        {
            DataNode page = await fetch(cursor).ConfigureAwait(false);
            values.AddRange(select(page).Where(static value => value.Length > 0));
            if ((cursor = next(page)).Length == 0) return values;
        }
        while (cursors.Add(cursor));

        throw new DiscoveryException("the list does not end: the server returned the same next page twice");
    }

    private Task<byte[]> SendAsync(CloudRequest request) =>
        _http.SendAsync(_cas is null ? request : request with { Tls = request.Tls with { CaCertificates = _cas } }, cancellation);

    private async Task<T> RunBlockingAsync<T>(string name, Func<T> read)
    {
        try
        {
            return await blocking.RunAsync(read).WaitAsync(environment.StallTimeout, environment.Time, cancellation).ConfigureAwait(false);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException or ArgumentException or TimeoutException)
        {
            string reason = ex switch
            {
                FileNotFoundException or DirectoryNotFoundException => "no such file or directory",
                UnauthorizedAccessException => "permission denied",
                { InnerException: DecoderFallbackException } => "the file is not UTF-8 text",
                TimeoutException => $"timed out after {GoDuration.Format(environment.StallTimeout)}",
                _ => "not a readable file",
            };
            throw new DiscoveryException($"cannot read {name}: {reason}");
        }
    }
}
