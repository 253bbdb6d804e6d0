using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Doctor;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// Describes the servers of the target datacenter. The Raft peers give their number, because ACLs do not filter that list. A detail comes
/// from the server's own report or its gossip tags, and stays unknown if the token can read neither.
/// </summary>
internal static class ClusterReader
{
    /// <param name="agent">Null if the agent did not report its settings.</param>
    public static async Task<BenchCluster> ReadAsync(BenchTarget target, BenchAgent? agent)
    {
        Reply reply = await target.InspectAsync("/v1/status/peers");
        string[] peers = reply.TryRead(static root => root.Items().Select(JsonAccessors.Text).ToArray(), out string[]? found, out _)
            ? found : [];
        SurveyedServer[] reports = peers.Length == 0 ? [] : await ReadReportsAsync(target);
        ClusterMember[] members = peers.Length == 0 ? [] : await ReadMembersAsync(target, agent);
        return new BenchCluster(
            [.. peers.Order(StringComparer.Ordinal).Select(Describe)], target.Client.UsesTls,
            agent is { HasSettings: true } ? agent.UsesRpcTls : null, await FindAclsAsync(target, agent, [.. peers.Select(FindMember)]));

        // A failed member may have left its address to another server.
        ClusterMember? FindMember(string address) => Array.FindAll(members, each => each.RpcEndpoint == address) switch
        {
            [var only] => only,
            var several => Array.Find(several, static each => each.IsAlive),
        };

        BenchServer Describe(string address)
        {
            ClusterMember? member = FindMember(address);
            double ownCores = agent is not null && member?.Name == agent.Member.Name ? agent.Cores : 0;
            if (Array.Find(reports, each => each.Address == address && each.Version.Length > 0) is not { } report)
                return new BenchServer(address, member?.Product ?? "", member?.Version ?? "", ownCores);
            double cores = report.Figures.Load is { CpuLimitCores: > 0 } load ? load.CpuLimitCores : ownCores;
            return new BenchServer(address, "Consul.Fast", report.Version, cores);
        }
    }

    /// <summary>Needs <c>operator:read</c>, and Consul.Fast on both the agent and the server.</summary>
    private static async Task<SurveyedServer[]> ReadReportsAsync(BenchTarget target) =>
        (await target.InspectAsync(LoadSurvey.Path)).TryRead(
            static root => root.Items().Select(static item => new SurveyedServer(item)).ToArray(), out SurveyedServer[]? servers, out _)
            ? servers : [];

    /// <summary>Needs <c>node:read</c>, except for the agent itself. Only a server knows the members of another datacenter.</summary>
    private static async Task<ClusterMember[]> ReadMembersAsync(BenchTarget target, BenchAgent? agent)
    {
        string datacenter = target.Client.Settings.Datacenter;
        ClusterMember[] lan = await ListAsync(isWan: false);
        return lan.Length > 0 || datacenter.Length == 0 ? lan : await ListAsync(isWan: true);

        async Task<ClusterMember[]> ListAsync(bool isWan)
        {
            Reply reply = await target.InspectAsync("/v1/agent/members", new QueryText().AddIf(isWan, "wan", "1"));
            IEnumerable<ClusterMember> all = reply.TryRead(ClusterMember.ReadAll, out ClusterMember[]? listed, out _) ? listed : [];
            if (agent is not null) all = all.Append(agent.Member).DistinctBy(static each => each.Name);
            return [.. all.Where(each => each.IsServer && (datacenter.Length == 0 || each.Datacenter == datacenter))];
        }
    }

    /// <summary>Servers enforce ACLs even if a client agent has not enabled them, so only servers can show that ACLs are off.</summary>
    private static async Task<bool?> FindAclsAsync(BenchTarget target, BenchAgent? agent, ClusterMember?[] servers)
    {
        if (servers.Select(static each => each?.HasAcls).OfType<bool>().Distinct().ToArray() is [_, ..] announced)
            return announced is [bool agreed] ? agreed : null;
        if (agent is not null) return agent.Member.HasAcls == true ? true : null;
        return await target.InspectAsync("/v1/agent/self") is { Status: 403, Error: { } error } && RpcErrors.IsAclDenied(error)
            ? true : null;
    }
}
