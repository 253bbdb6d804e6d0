using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>What the services of access control share. Thread safe.</summary>
/// <param name="Others">Takes the changes that turn out to belong to the primary datacenter.</param>
internal sealed record AclContext(IServerContext Server, BlockingQuery Queries, CommandProposer Commands, DatacenterCaller Others)
{
    /// <summary>Ids that begin so belong to what is built in.</summary>
    public const string ReservedPrefix = "00000000-0000-0000-0000-0000000000";

    /// <summary>Makes random ids.</summary>
    public Func<string> RandomId { get; init; } = static () => Guid.NewGuid().ToString();

    public PrimaryRouting Place => Server.Acl;

    public ClusterState State => Server.Store.Current;

    public GoTime Now => GoTime.Of(Server.Time.GetUtcNow().UtcDateTime);

    /// <summary>Measures the calls that change something.</summary>
    public IMetricSeries Series(string name) => Server.Metrics.Series(MetricKind.Sample, name);

    /// <summary>An id that no token has, neither as accessor nor as secret.</summary>
    public string NewTokenId() => NewId(static (state, id) => !IsTokenId(state, id));

    /// <summary>Whether a token has the id, as accessor or as secret.</summary>
    public static bool IsTokenId(ClusterState state, string id) =>
        state.AclTokenByAccessor(id, null).Value is not null || state.AclTokenBySecret(id, null).Value is not null;

    /// <summary>An id that is free and not reserved.</summary>
    public string NewId(Func<ClusterState, string, bool> isFree)
    {
        while (true)
        {
            string id = RandomId();
            if (!IsReserved(id) && isFree(State, id)) return id;
        }
    }

    public static bool IsReserved(string id) => id.StartsWith(ReservedPrefix, StringComparison.Ordinal);

    /// <summary>Writes a command; null when it was applied, otherwise the error.</summary>
    public async ValueTask<string?> ApplyAsync<T>(T request, Action<T, System.Buffers.IBufferWriter<byte>> encode)
    {
        ProposalResult result = await Commands.ProposeAsync(request, encode);
        return ProposalError.Of(result);
    }
}
