using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Daemon.AutoJoin;

/// <summary>Sends requests to providers, with timeouts and retries. Never follows a redirect, which would receive credentials.</summary>
internal sealed class CloudHttp(DiscoveryEnvironment environment)
{
    private const int AttemptsMax = 3;

    /// <summary>Far above any provider's page size. It only keeps an endless response from exhausting memory.</summary>
    private const int BodyBytesMax = 512 << 20;

    private const int ReadBytes = 16 << 10;
    private const int CodeLengthMax = 100;

    /// <summary>AWS reports throttling with status 400.</summary>
    private static readonly string[] s_throttlingCodes =
        ["Throttling", "ThrottlingException", "RequestLimitExceeded", "RequestThrottled", "TooManyRequestsException"];

    /// <summary>Returns the body of a successful response.</summary>
    /// <exception cref="DiscoveryException">The last attempt failed.</exception>
    public async Task<byte[]> SendAsync(CloudRequest request, CancellationToken cancellation)
    {
        if (!ProbeUrl.TryParse(request.Url, out ProbeUrl url, out _)) throw new DiscoveryException($"{request.Action}: invalid URL");
        var message = new ProbeRequest(request.Method, url)
        {
            Headers = [.. request.Headers, new("User-Agent", "consul-fast")],
            Body = request.Body,
        };
        if (message.Validate() is { } invalid) throw new DiscoveryException($"{request.Action}: {invalid}");
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await SendOnceAsync(request, message, cancellation).ConfigureAwait(false);
            }
            catch (DiscoveryException ex) when (ex.IsTransient && attempt < AttemptsMax)
            {
                TimeSpan backoff = environment.FirstBackoff * attempt * (1 + (Random.Shared.NextDouble() / 2));
                await Task.Delay(backoff, environment.Time, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Decides whether a request uses a proxy and TLS.</summary>
    public Route SelectRoute(CloudRequest request, ProbeUrl url)
    {
        bool isSecure = url.Scheme == "https";
        ProbeUrl? proxy = request.IsMetadata ? null
            : request.Proxy ?? new ProxySettings(environment.Variable).For(url.Scheme, url.HostName, url.Port);
        return new Route(url.HostName, url.Port, proxy, IsTunnel: isSecure, isSecure ? request.Tls : null);
    }

    private async Task<byte[]> SendOnceAsync(CloudRequest request, ProbeRequest message, CancellationToken cancellation)
    {
        string name = $"{request.Action} at {message.Url.Scheme}://{message.Url.Host}";
        TimeSpan time = request.Timeout ?? environment.StallTimeout;
        using var limit = new TimeoutSource(time, environment.Time, cancellation);
        using var deadline = new Deadline(TimeSpan.MaxValue, limit.Token);
        try
        {
            Route route = SelectRoute(request, message.Url);
            // The proxy sees the request only if it forwards the request itself rather than tunneling.
            string? proxyCredentials = route is { Proxy: { Scheme: not "socks5" } proxy, IsTunnel: false } ? proxy.Credentials ?? "" : null;
            Connection connection = await environment.Connect(route, deadline).ConfigureAwait(false);
            using ProbeExchange exchange = await ProbeExchange.StartAsync(connection, message, proxyCredentials, limit.Token)
                .ConfigureAwait(false);
            byte[] body = await ReadAsync(exchange.Response.Body, BodyBytesMax, () => limit.CancelAfter(time), limit.Token)
                .ConfigureAwait(false)
                ?? throw new DiscoveryException($"{name}: the response is larger than {BodyBytesMax >> 20} MiB");
            int status = exchange.Response.Code;
            if (status is >= 200 and < 300) return body;
            string code = FindErrorCode(body);
            throw new DiscoveryException($"{name}: HTTP {status} {code}".TrimEnd())
            {
                Status = status,
                IsTransient = IsTransient(status, code),
            };
        }
        catch (Exception ex) when (ex is IOException or InvalidDataException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            throw limit.IsCancellationRequested
                ? new DiscoveryException($"{name}: timed out after {GoDuration.Format(time)}") { IsTimeout = true }
                : new DiscoveryException($"{name}: {ex.Message}") { IsTransient = true };
        }
    }

    /// <summary>Reads a stream to its end. Returns null if it is longer than the limit.</summary>
    /// <param name="progress">Called whenever data arrives.</param>
    public static async Task<byte[]?> ReadAsync(Stream source, int limit, Action? progress, CancellationToken cancellation)
    {
        using var content = new MemoryStream();
        var buffer = new byte[ReadBytes];
        while (await source.ReadAsync(buffer, cancellation).ConfigureAwait(false) is > 0 and int read)
        {
            if (content.Length + read > limit) return null;
            content.Write(buffer, 0, read);
            progress?.Invoke();
        }

        return content.ToArray();
    }

    /// <summary>Returns whether a request that failed with the status and error code may succeed when it is retried.</summary>
    public static bool IsTransient(int status, string code) => status is 429 or >= 500 || s_throttlingCodes.Contains(code);

    /// <summary>Returns the error code in any provider's error response. Error messages are ignored: some quote the request.</summary>
    public static string FindErrorCode(byte[] body)
    {
        if ((JsonTree.Parse(body) ?? XmlTree.Parse(body)) is not { } root) return "";
        DataNode[] candidates =
        [
            root["Errors"]["Error"]["Code"], root["Error"]["Code"], root["__type"], root["error"], root["error"]["status"],
            root["error"]["errors"].First["reason"], root["error"]["code"], root["reason"], root["id"], root["Code"],
        ];
        string code = Array.Find(candidates, static node => node.Text.Length > 0)?.Text ?? "";
        // ECS may prefix the code with a namespace.
        code = code[(code.LastIndexOf('#') + 1)..];
        return code.Length <= CodeLengthMax && code.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-') ? code : "";
    }
}
