using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// The agent under test, and the unmeasured requests that prepare, observe and remove a benchmark. A failed request throws
/// <see cref="CallFailedException"/>.
/// </summary>
internal sealed class BenchTarget(ConsulClient client, BenchFlags flags, bool isStale)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_descriptionTimeout = TimeSpan.FromSeconds(2), s_inspectionTimeout = TimeSpan.FromSeconds(10);

    private Task<BenchAgent?>? _agent;
    private BenchCluster? _cluster;

    public ConsulClient Client => client;

    public AgentAddress Address => client.Address;

    public BenchFlags Flags => flags;

    public bool IsStale => isStale;

    public CancellationToken Interrupted => client.Interrupted;

    public static string GetKeyPath(string key) => "/v1/kv/" + QueryText.EscapePath(key);

    /// <param name="action">Completes "failed to".</param>
    public static T Parse<T>(Reply reply, string action, Func<JsonElement, T> read)
        where T : class => reply.TryRead(read, out T? value, out string error) ? value
        : throw new CallFailedException($"failed to {action}: {error}", isRetryable: reply.Status is 429 or >= 500);

    /// <summary>Calls <see cref="BenchAgent.ReadAsync"/> once.</summary>
    public Task<BenchAgent?> ReadAgentAsync(bool isRequired) => _agent ??= BenchAgent.ReadAsync(this, isRequired);

    /// <summary>
    /// Reads the cluster's description before the load, which may leave the cluster unable to respond. A target that was not queried yet
    /// may be no agent, so <see cref="DescribeAsync"/> queries it only after the load.
    /// </summary>
    public Task ReadClusterAsync() => _agent is null ? Task.CompletedTask : DescribeClusterAsync();

    /// <summary>Describes the agent, the cluster and the settings for the report of a finished benchmark.</summary>
    public async Task<BenchSetup> DescribeAsync(DateTimeOffset start)
    {
        BenchAgent? agent = await FindAgentAsync();
        IEnumerable<KeyValuePair<string, string>> settings = flags.ListSettings();
        return new BenchSetup(
            agent?.Product ?? "", agent?.Version ?? "", Address.SocketPath is { } path ? $"unix://{path}" : Address.Show(Address.Prefix),
            client.Settings.Datacenter is { Length: > 0 } name ? name : agent?.Datacenter ?? "",
            start.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z", ConsulVersion.Product,
            SortedMap<string>.Create(isStale ? settings.Append(new("stale", "true")) : settings))
        {
            Role = agent is not { Product.Length: > 0 } ? "" : agent.IsServer ? "server" : "client",
            Cluster = await DescribeClusterAsync(),
        };
    }

    /// <summary>Finds what limited a step. Returns null if the run was interrupted, or if the target is no agent.</summary>
    public async Task<BenchCause?> FindCauseAsync(BenchResult step)
    {
        if (Interrupted.IsCancellationRequested) return null;
        if (!flags.NeedsAgent && await FindAgentAsync() is not { Product.Length: > 0 }) return null;
        BenchCause cause = await CauseFinder.FindAsync(this, step);
        return Interrupted.IsCancellationRequested ? null : cause;
    }

    /// <summary>Sends a request that only adds to the report. An interrupt or a slow agent yields a failed reply.</summary>
    public async Task<Reply> InspectAsync(string path, QueryText? query = null)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(Interrupted);
        timeout.CancelAfter(s_inspectionTimeout);
        try
        {
            return await client.GetAsync(path, query, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            return Reply.Unreachable($"no response to GET {path} within {s_inspectionTimeout.TotalSeconds} s");
        }
    }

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

    private async Task<BenchCluster> DescribeClusterAsync() => _cluster ??= _agent is { IsCompletedSuccessfully: true }
        ? await ClusterReader.ReadAsync(this, await _agent) : new BenchCluster([], client.UsesTls, RpcTls: null, Acls: null);

    /// <summary>Returns null instead of failing or waiting for long, because a server that was not queried yet may be no agent.</summary>
    private async Task<BenchAgent?> FindAgentAsync()
    {
        if (_agent is null && !Interrupted.IsCancellationRequested)
        {
            Task reading = ReadAgentAsync(isRequired: false);
            await reading.WaitAsync(s_descriptionTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return _agent is { IsCompletedSuccessfully: true } ? await _agent : null;
    }
}
