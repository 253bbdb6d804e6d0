using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// A client agent that stops for a restart does not leave its cluster. If it returns with another identity or join list, it leaves before
/// it starts. Otherwise the old cluster would retain its services, and the agent could merge that cluster with its new one.
/// </summary>
/// <remarks>
/// While a leave is deferred, the file's lines are the node ID and the <see cref="ComputeFingerprint">fingerprint</see>. Release 0.2.0
/// wrote no file, so without one, the settings are compared with <see cref="LastKnownServers"/> and with the member that the pool knows.
/// </remarks>
internal sealed class DeferredLeave(AgentConfig config, ILogger logger)
{
    private const string None = "none";

    private readonly LineFile _file = new(
        PoolOptions.FilePath(config, "deferred-leave"),
        (file, ex) => PoolLog.DeferredLeaveNotSaved(logger, file, GoErrors.Reason(ex, file)));

    /// <inheritdoc cref="LineFile.Flushed"/>
    public Task Flushed => _file.Flushed;

    private bool IsLeavingClient => !config.Server.Enabled && config.Node.LeaveOnTerminate;

    /// <summary>Hashes the settings that determine which member of which cluster an agent is.</summary>
    /// <remarks>Releases must agree on the result, or every client would leave its cluster during the upgrade.</remarks>
    public static string ComputeFingerprint(AgentConfig config)
    {
        string[] settings =
        [
            config.Node.Name, config.Node.Id, config.Node.Datacenter, config.Node.DataDir, config.Server.Enabled ? "server" : "client",
            config.Addresses.SerfLanAdvertise.ToString(),
            .. config.Join.RetryLan.Union(config.Join.StartLan).Order(StringComparer.Ordinal),
        ];
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', settings))));
    }

    /// <summary>Records that the agent stops for a restart. Does not wait for the disk.</summary>
    public void Record()
    {
        if (IsLeavingClient) _file.Save([config.Node.Id, ComputeFingerprint(config)]);
    }

    /// <summary>Leaves the previous run's pool if the settings have changed. Call before the LAN pool starts.</summary>
    /// <param name="pool">Null if there is no Serf snapshot.</param>
    /// <param name="self">The member that the agent is about to be.</param>
    /// <param name="hasNewJoinList">See <see cref="LastKnownServers.HasNewJoinList"/>.</param>
    public async Task CompleteAsync(FormerPool? pool, Member self, bool hasNewJoinList)
    {
        string[] lines = _file.Read();
        if (lines is [None] || (lines is [] && !IsLeavingClient)) return;
        bool isRecorded = lines.Length == 2;
        bool mayHaveChanged = !isRecorded || lines[1] != ComputeFingerprint(config);
        if (mayHaveChanged && pool is not null && await pool.ReadAddressesAsync() is [_, ..] addresses)
        {
            PoolListing? listing = await pool.ListAsync(addresses);
            Member former = FindFormer(listing?.Members ?? [], isRecorded ? lines[0] : config.Node.Id, self);
            if (isRecorded || hasNewJoinList || !HaveSameIdentity(former, self)) await LeaveAsync(pool, listing, former);
        }

        _file.Save([None]);
    }

    /// <summary>Finds the member that the agent was. A listing omits members that failed long ago, so the default is itself.</summary>
    private static Member FindFormer(IReadOnlyList<Member> members, string id, Member self) => members
        .Where(member => member.Status != MemberStatus.Left && (member.Name == self.Name || member.Tag("id") == id))
        .OrderByDescending(member => (member.Tag("id") == id, member.Name == self.Name)).FirstOrDefault(self);

    private static bool HaveSameIdentity(Member former, Member self) =>
        former.Name == self.Name && former.Address.Equals(self.Address) && former.Port == self.Port && former.Tag("dc") == self.Tag("dc");

    private async Task LeaveAsync(FormerPool pool, PoolListing? listing, Member former)
    {
        PoolLog.LeavingAfterChange(logger);
        if (listing is null || !await pool.AnnounceLeaveAsync(former, listing.Source)) PoolLog.LeaveNotAnnounced(logger);
        await pool.RecordLeaveAsync();
    }
}
