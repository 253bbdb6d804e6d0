using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Enrollment;

/// <summary>
/// Deletes the host tokens of nodes that are no longer members. Each leader measures the absence itself, on its monotonic clock, so neither
/// a wrong clock nor a downtime of the servers deletes a token early.
/// </summary>
internal sealed class DepartedHosts(AclContext acl, IMembership lan, ILogger logger) : ILeaderRoutine
{
    public static readonly TimeSpan Absence = TimeSpan.FromHours(72);

    /// <summary>Shorter than the time for which gossip lists a member that has failed or left, so that no visit is missed.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromMinutes(10);

    private const int BatchMax = 1024;

    private readonly BackgroundTask _task = new("host token cleanup", acl.Server.Time, logger);

    /// <inheritdoc/>
    public ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        if (acl.Routing.IsEnabled) _task.Start([RunAsync], leadership);
        return default;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => _task.StopAsync();

    private async Task RunAsync(CancellationToken leadership)
    {
        TimeProvider time = acl.Server.Time;
        Dictionary<string, long> absentSince = [];
        while (true)
        {
            await Task.Delay(s_interval, time, leadership);
            absentSince = FindAbsent().ToDictionary(static id => id, id => absentSince.GetValueOrDefault(id, time.GetTimestamp()));
            IEnumerable<string> due = absentSince.Where(each => time.GetElapsedTime(each.Value) >= Absence).Select(static each => each.Key);
            foreach (string[] batch in due.Chunk(BatchMax))
            {
                if (await acl.ApplyAsync(new AclTokenDeleteRequest(batch)) is { } error) HostJoinLog.TokensNotDeleted(logger, error);
                else HostJoinLog.TokensDeleted(logger, batch.Length);
            }
        }
    }

    /// <summary>Returns the accessor IDs of the host tokens whose nodes are not members.</summary>
    private IEnumerable<string> FindAbsent()
    {
        MemberList members = lan.Members;
        return acl.State.FindAclTokens(token => JoinTokenRules.ReadHostToken(token) is { } host && members.Find(host.Node) is null)
            .Select(static token => token.AccessorId);
    }
}
