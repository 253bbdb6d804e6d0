using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Daemon.Outbound;

namespace Consul.Fast.Daemon.Login;

/// <summary>An HTTP client for identity providers. Every request has a timeout and a limit on the response size. Thread safe.</summary>
/// <param name="caCertificates">The CAs trusted for the provider's certificate, or null to use the system roots.</param>
internal sealed class IdentityProviderClient(ProbeClient client, X509Certificate2Collection? caCertificates)
{
    private const int BodyBytesMax = 4 << 20;
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(10);

    public Task<IdentityProviderResponse> GetAsync(string url, string bearer = "") => SendAsync("GET", url, bearer, default);

    public Task<IdentityProviderResponse> PostAsync(string url, string bearer, byte[] json) => SendAsync("POST", url, bearer, json);

    public async Task<IdentityProviderResponse> SendAsync(ProbeRequest request, bool followsRedirects)
    {
        using var end = new CancellationTokenSource(TimeMax);
        var deadline = new Deadline(TimeMax, end.Token);
        var tls = new ProbeTls("", SkipVerify: false) { CaCertificates = caCertificates };
        try
        {
            using ProbeExchange exchange = await client.SendAsync(request, tls, followsRedirects, deadline);
            ProbeResponse response = exchange.Response;
            byte[]? body = await ReadAsync(response.Body, end.Token);
            return body is null
                ? new IdentityProviderResponse { Error = $"the response from {request.Url} is longer than {BodyBytesMax} bytes" }
                : new IdentityProviderResponse
                {
                    Code = response.Code,
                    Status = response.Status,
                    Body = body,
                    GoodFor = GetAge(response.CacheControl),
                };
        }
        catch (ProbeException unreachable)
        {
            return new IdentityProviderResponse { Error = unreachable.Message };
        }
        catch (Exception broken) when (broken is IOException or OperationCanceledException or InvalidDataException)
        {
            return new IdentityProviderResponse
            {
                Error = $"unable to read response body: {(end.IsCancellationRequested ? "timeout" : broken.Message)}",
            };
        }
    }

    private Task<IdentityProviderResponse> SendAsync(string method, string url, string bearer, ReadOnlyMemory<byte> json) =>
        ProbeUrl.TryParse(url, out ProbeUrl target, out string error)
            ? SendAsync(new ProbeRequest(method, target) { Headers = [.. GetHeaders(bearer, json)], Body = json }, followsRedirects: true)
            : Task.FromResult(new IdentityProviderResponse { Error = error });

    private static IEnumerable<KeyValuePair<string, string>> GetHeaders(string bearer, ReadOnlyMemory<byte> json)
    {
        yield return new("Accept", "application/json");
        yield return new("User-Agent", "consul");
        if (bearer.Length > 0) yield return new("Authorization", "Bearer " + bearer);
        if (json.Length > 0) yield return new("Content-Type", "application/json");
    }

    /// <summary>Reads the response body. Returns null if it exceeds the size limit.</summary>
    private static async Task<byte[]?> ReadAsync(Stream body, CancellationToken end)
    {
        var read = new MemoryStream();
        var buffer = new byte[16 << 10];
        for (int count; (count = await body.ReadAsync(buffer, end)) > 0;)
        {
            if (read.Length + count > BodyBytesMax) return null;
            read.Write(buffer, 0, count);
        }

        return read.ToArray();
    }

    private static TimeSpan? GetAge(string cacheControl)
    {
        const string MaxAge = "max-age=";
        string[] directives = cacheControl.ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries);
        if (directives.Any(static directive => directive is "no-store" or "no-cache")) return TimeSpan.Zero;
        string? age = Array.Find(directives, static directive => directive.StartsWith(MaxAge, StringComparison.Ordinal));
        return age is not null && int.TryParse(age.AsSpan(MaxAge.Length), NumberStyles.None, CultureInfo.InvariantCulture, out int seconds)
            ? TimeSpan.FromSeconds(seconds) : null;
    }
}

/// <summary>An HTTP response or a transport error.</summary>
internal readonly record struct IdentityProviderResponse
{
    /// <summary>Null if a response was received, whatever its status code.</summary>
    public string? Error { get; init; }

    public int Code { get; init; }

    /// <summary>The status code and reason phrase.</summary>
    public string Status { get; init; }

    public byte[] Body { get; init; }

    /// <summary>How long the response may be cached, or null if it does not specify.</summary>
    public TimeSpan? GoodFor { get; init; }

    public string Text => Encoding.UTF8.GetString(Body);
}
