using System.Buffers;
using System.Net;
using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Daemon.Server.Connect.Vault;

/// <summary>Sends requests to Vault, each with a timeout and a limit on the response size. Thread safe.</summary>
/// <param name="stop">Cancels all requests.</param>
internal sealed class VaultClient(Uri address, HttpMessageHandler handler, TimeProvider time, CancellationToken stop) : IDisposable
{
    private const int ResponseBytesMax = 4 << 20;
    private const int ErrorLengthMax = 2048;

    /// <summary>Together with the backoff, this waits about 20 s for a quota.</summary>
    private const int QuotaRetriesMax = 12;

    private static readonly BackoffPolicy s_quotaBackoff = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(2));

    /// <summary>The request fields that hold credentials.</summary>
    private static readonly string[] s_secretFields = ["jwt", "role_id", "secret_id"];

    private readonly HttpClient _http =
        new(handler) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = ResponseBytesMax };

    /// <param name="token">Empty for a login.</param>
    /// <exception cref="VaultException">There was no successful response.</exception>
    public async Task<VaultResponse> SendAsync(VaultRequest request, string token)
    {
        for (int failures = 1; ; failures++)
        {
            try
            {
                return await SendOnceAsync(request, token);
            }
            catch (VaultException ex) when (ex.IsRateLimited && request.WaitsForQuota && failures <= QuotaRetriesMax)
            {
                // An operation has several requests, so starting it again would exceed the quota at the same step.
                await time.SleepAsync(s_quotaBackoff.GetDelay(failures, chance: 0), stop);
            }
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<VaultResponse> SendOnceAsync(VaultRequest request, string token)
    {
        string path = string.Join('/', request.Path.Split('/').Select(Uri.EscapeDataString));
        var url = new Uri(address, $"v1/{path}{(request.IsList ? "?list=true" : "")}");
        using var timeout = new TimeoutSource(request.Timeout, time, stop);
        try
        {
            (int status, Uri? redirect, byte[] body) = await ExchangeAsync(request, url, token, timeout.Token);
            // A standby server that does not forward requests redirects them to the active server.
            if (redirect is { IsAbsoluteUri: true } && (redirect.Scheme == "https" || redirect.Scheme == url.Scheme))
                (status, _, body) = await ExchangeAsync(request, redirect, token, timeout.Token);
            return status is >= 200 and < 300
                ? new VaultResponse(request, body) : throw new VaultException(Describe(request, url, token, status, body), status);
        }
        catch (Exception ex) when (ex is HttpRequestException or IOException or OperationCanceledException or ObjectDisposedException)
        {
            // Callers retry this error with the next leader or provider.
            if (stop.IsCancellationRequested) throw new VaultException(RpcErrors.NoLeader);
            string reason = timeout.IsCancellationRequested ? $"no response within {GoDuration.Format(request.Timeout)}" : Describe(ex);
            throw new VaultException($"cannot reach Vault ({Redact(reason, request, token)}): {request.Method} {url}");
        }
    }

    private static string Describe(Exception ex) =>
        ex.InnerException is DialException dial ? dial.Message : ProbeTls.Plain(ex.GetBaseException().Message);

    /// <summary>Uses the format of Consul's errors. A body that is not Vault's is omitted, because a proxy may echo the request.</summary>
    private static string Describe(VaultRequest request, Uri url, string token, int status, byte[] body)
    {
        IEnumerable<string> errors = (JsonTree.Parse(body)?["errors"].Items ?? []).Select(static error => "* " + error.Text);
        string text = Redact(string.Join('\n', errors), request, token);
        string message = $"Error making API request.\n\nURL: {request.Method} {url}\nCode: {status}. Errors:\n\n"
            + text[..Math.Min(text.Length, ErrorLengthMax)];
        bool lacksCapability = status == (int)HttpStatusCode.Forbidden && token.Length > 0
            && !text.Contains("invalid token", StringComparison.Ordinal);
        return lacksCapability
            ? $"{message.TrimEnd()}\n\nThe token's policy needs: path \"{request.Path}\" {{ capabilities = [{request.Capabilities}] }}"
            : message;
    }

    /// <summary>Some of Vault's errors quote the credential that they reject.</summary>
    private static string Redact(string text, VaultRequest request, string token)
    {
        IEnumerable<string> fields = request.Body?.Pairs.Where(static pair => s_secretFields.Contains(pair.Key))
            .Select(static pair => pair.Value).OfType<string>() ?? [];
        return fields.Append(token).Where(static secret => secret.Length > 0)
            .Aggregate(text, static (rest, secret) => rest.Replace(secret, Secrets.Hidden, StringComparison.Ordinal));
    }

    private async Task<(int Status, Uri? Redirect, byte[] Body)> ExchangeAsync(
        VaultRequest request, Uri url, string token, CancellationToken cancellation)
    {
        using var message = new HttpRequestMessage(request.Method, url);
        message.Headers.TryAddWithoutValidation("X-Vault-Request", "true");
        if (token.Length > 0) message.Headers.TryAddWithoutValidation("X-Vault-Token", token);
        if (request.Namespace.Length > 0) message.Headers.TryAddWithoutValidation("X-Vault-Namespace", request.Namespace);
        if (request.Body is { } fields)
        {
            var json = new ArrayBufferWriter<byte>();
            using (var writer = new Utf8JsonWriter(json)) JsonFreeMap.Write(writer, fields);
            message.Content = new ReadOnlyMemoryContent(json.WrittenMemory) { Headers = { ContentType = new("application/json") } };
        }

        using HttpResponseMessage response = await _http.SendAsync(message, cancellation);
        // Callers parse certificates, which must not happen on a socket thread.
        await Task.Yield();
        Uri? redirect = response.StatusCode == HttpStatusCode.TemporaryRedirect ? response.Headers.Location : null;
        return ((int)response.StatusCode, redirect, await response.Content.ReadAsByteArrayAsync(cancellation));
    }
}
