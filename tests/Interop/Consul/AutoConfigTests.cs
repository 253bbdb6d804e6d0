using Consul.Fast.EndToEnd.Tests;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>
/// Tests <c>auto_config</c> between Consul.Fast and Consul agents: the RPC, its forwarding to the leader, and the persisted file.
/// </summary>
public sealed class AutoConfigTests
{
    [PeerTheory(ConsulAgent.Name)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Auto_config_RPC_and_persisted_file_work_across_implementations(bool leaderIsOurs)
    {
        using var cluster = new ClosedCluster();
        // The follower is never promoted to voter.
        string[] server = [cluster.ServerFlag, "-server", "-retry-interval=1s", "-hcl=autopilot { server_stabilization_time = \"1h\" }"];
        string[] founder = leaderIsOurs ? ["-bootstrap", AgentOptions.LevelZeroFlag] : ["-bootstrap"];
        using MixedServer leader = MixedServer.LaunchWith("leader", leaderIsOurs, [.. server, .. founder]);
        await ClosedCluster.WritesAsync(leader.Api, leader.Log);
        using MixedServer follower = MixedServer.LaunchWith("follower", !leaderIsOurs, [.. server, $"-retry-join={leader.LanAddress}"]);
        await ClosedCluster.WritesAsync(follower.Api, follower.Log);
        foreach (MixedServer via in (MixedServer[])[leader, follower])
        {
            string node = $"of-{via.Name}";
            string[] flags = cluster.ClientFlags(node, via.ServerPort);
            await File.WriteAllTextAsync(cluster.IntroFile(node), cluster.Issuer.GetToken(node));
            using (MixedServer client = MixedServer.LaunchWith(node, !via.IsOurs, flags))
            {
                await ClosedCluster.WritesAsync(client.Api, client.Log);
                await Until.True(() => client.Log.Contains("Synced node info"), "a sync with the given token", 2 * Until.Deadline);
                flags = [.. flags, $"-serf-lan-port={client.LanAddress.Split(':')[1]}"];
            }

            File.Delete(cluster.IntroFile(node));
            using MixedServer heir = MixedServer.LaunchWith(node, via.IsOurs, flags);
            await ClosedCluster.WritesAsync(heir.Api, heir.Log);
        }
    }
}
