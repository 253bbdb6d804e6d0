using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// The agent under test, and the unmeasured requests that prepare, observe and remove a benchmark. A failed request throws
/// <see cref="CallFailedException"/>.
/// </summary>
internal sealed class BenchTarget(ConsulClient client, BenchFlags flags, bool isStale)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public ConsulClient Client => client;

    public BenchFlags Flags => flags;

    public bool IsStale => isStale;

    public CancellationToken Interrupted => client.Interrupted;

    public static string GetKeyPath(string key) => "/v1/kv/" + QueryText.EscapePath(key);

    /// <param name="action">Completes "failed to".</param>
    public static T Parse<T>(Reply reply, string action, Func<JsonElement, T> read)
        where T : class => reply.TryRead(read, out T? value, out string error) ? value
        : throw new CallFailedException($"failed to {action}: {error}", isRetryable: reply.Status is 429 or >= 500);

    /// <summary>Returns the response whatever its status.</summary>
    public async Task<Reply> SendAsync(HttpMethod method, string path, QueryText? query = null, byte[]? body = null)
    {
        try
        {
            return await client.SendAsync(method, path, query, body is null ? null : new ByteArrayContent(body)).WaitAsync(Timeout);
        }
        catch (TimeoutException)
        {
            return Reply.Unreachable($"the agent did not respond within {Timeout.TotalSeconds} s");
        }
    }

    public Task<Reply> GetAsync(string path, QueryText? query = null) => SendAsync(HttpMethod.Get, path, query);

    public async Task PutAsync(string action, string path, byte[] body, QueryText? query = null) =>
        Parse(await SendAsync(HttpMethod.Put, path, query, body), action, static _ => "");

    /// <summary>Encodes a measured read, which honors <c>-stale</c>.</summary>
    public byte[] EncodeRead(string path, QueryText? query = null) =>
        client.RequestBytes(HttpMethod.Get, path, (query ?? new QueryText()).AddIf(isStale, "stale"));

    /// <summary>Starts the JSON body of a catalog write. Those routes ignore the <c>dc</c> parameter.</summary>
    public string FormatCatalogFields(string node) =>
        $"\"Datacenter\":\"{JsonEncodedText.Encode(client.Settings.Datacenter)}\",\"Node\":\"{JsonEncodedText.Encode(node)}\"";

    public void Warn(string warning) => client.Warned?.Invoke(warning);
}
