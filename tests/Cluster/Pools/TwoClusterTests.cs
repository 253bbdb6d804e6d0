using System.Globalization;

namespace Consul.Fast.Cluster.Tests;

/// <summary>
/// Two clusters share a network and a datacenter name, while clients crash, restart, change their lists and find reused addresses, and
/// servers start late. The pools never merge, and a client whose list leads to its own cluster keeps its lock.
/// </summary>
public sealed class TwoClusterTests
{
    private const string SeedsVariable = "CONSUL_FAST_JOIN_SEEDS";

    public static TheoryData<int> Seeds() =>
        [.. Enumerable.Range(0, int.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? "3", CultureInfo.InvariantCulture))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task Pools_never_merge_and_staying_clients_keep_their_locks(int seed) =>
        VirtualCluster.RunAsync(seed, cluster => new Run(cluster, new Random(seed)).RunAsync());

    private sealed class Client(ClusterAgent agent, ClusterAgent server)
    {
        public ClusterAgent Agent => agent;

        /// <summary>The server of the cluster that the client must be in.</summary>
        public ClusterAgent Server { get; set; } = server;

        /// <summary>Null after a step that may release the lock.</summary>
        public string? Lock { get; set; }
    }

    private sealed class Run(VirtualCluster cluster, Random random)
    {
        private readonly List<ClusterAgent> _servers = [];
        private readonly List<Client> _clients = [];
        private readonly List<string> _history = [];

        public async Task RunAsync()
        {
            cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(random.Next(20));
            foreach (string name in (string[])["blue", "green"]) _servers.Add(await cluster.StartClusterAsync(name));
            for (int i = 0; i < 4; i++) _clients.Add(new Client(await cluster.StartMemberAsync($"c{i}", _servers[i % 2]), _servers[i % 2]));
            Func<Client, Task>[] steps =
            [
                RestartAsync, ChangeListAsync, MoveAsync, ReuseAddressAsync, ReuseAddressAsync, RestartWithoutServerAsync,
                MoveWithoutServerAsync, MoveBeforeNewServerAsync,
            ];
            random.Shuffle(steps);
            await CheckAsync(TimeSpan.Zero);
            foreach (Func<Client, Task> step in steps)
            {
                Client client = _clients[random.Next(_clients.Count)];
                _history.Add($"{step.Method.Name}({client.Agent})");
                await step(client);
                await CheckAsync(TimeSpan.FromSeconds(5));
            }

            // Longer than the intervals of the state exchange and of the reconnects.
            await CheckAsync(TimeSpan.FromSeconds(65));
        }

        private async Task RestartAsync(Client client)
        {
            await StopAsync(client);
            await client.Agent.StartAsync();
        }

        private async Task ChangeListAsync(Client client)
        {
            await StopAsync(client);
            await StartAsync(client, client.Server, random.Next(2) == 0 ? AddUnusedHost() : FindOtherServer(client));
        }

        private async Task MoveAsync(Client client)
        {
            await StopAsync(client);
            (client.Server, client.Lock) = (FindOtherServer(client), null);
            await StartAsync(client, client.Server);
        }

        /// <summary>While the client is down, a member that it knows is replaced by a client of the other cluster.</summary>
        private async Task ReuseAddressAsync(Client client)
        {
            ClusterAgent peer = await cluster.StartMemberAsync($"peer{_history.Count}", client.Server);
            ClusterAgent[][] lists = [[], [client.Server], [peer, client.Server]];
            await StopAsync(client);
            await StartAsync(client, lists[random.Next(lists.Length)]);
            await cluster.UntilMemberAsync(client.Agent, peer, GossipStatus.Alive);
            await CheckAsync(TimeSpan.FromSeconds(2), peer);

            await StopAsync(client);
            await peer.LeaveAsync();
            ClusterAgent stranger = await cluster.StartMemberAsync($"stranger{_history.Count}", FindOtherServer(client), peer.Address);
            await cluster.UntilHealthAsync(client.Server, client.Agent, "critical");
            client.Lock = null;
            await client.Agent.StartAsync();
            await CheckAsync(TimeSpan.FromSeconds(5), stranger);
            await stranger.LeaveAsync();
        }

        private Task RestartWithoutServerAsync(Client client) => WithoutServerAsync(client.Server, async () =>
        {
            await StopAsync(client);
            await StartAsync(client, client.Server, AddUnusedHost());
        });

        private Task MoveWithoutServerAsync(Client client) => WithoutServerAsync(client.Server, () => MoveAsync(client));

        /// <summary>The old server responds, so the client stays until its next restart.</summary>
        private async Task MoveBeforeNewServerAsync(Client client)
        {
            ClusterAgent target = FindOtherServer(client);
            await WithoutServerAsync(target, async () =>
            {
                await StopAsync(client);
                await StartAsync(client, target);
            });
            await CheckAsync(TimeSpan.FromSeconds(5));
            await MoveAsync(client);
        }

        private async Task WithoutServerAsync(ClusterAgent server, Func<Task> step)
        {
            // A client may have no list, or one with the other server, which it would follow at a start without its own server.
            foreach (Client client in _clients.Where(client => client.Server == server))
            {
                await StopAsync(client);
                await StartAsync(client, server);
                await CheckAsync(TimeSpan.FromSeconds(1));
            }

            await server.KillAsync();
            foreach (Client client in _clients.Where(client => client.Server == server)) client.Lock = null;
            await cluster.Delay(TimeSpan.FromSeconds(random.Next(10)));
            await step();
            await cluster.Delay(TimeSpan.FromSeconds(random.Next(10)));
            await server.StartAsync();
        }

        private Task StopAsync(Client client)
        {
            bool crashes = random.Next(2) == 0;
            _history[^1] += crashes ? " crash" : " stop";
            return client.Agent.StopAsync(crashes);
        }

        private Task StartAsync(Client client, params ClusterAgent[] list)
        {
            random.Shuffle(list);
            _history[^1] += $" {client.Agent}=[{string.Join<ClusterAgent>(' ', list)}]";
            return client.Agent.StartWithListAsync(list);
        }

        private ClusterAgent FindOtherServer(Client client) => _servers.Single(server => server != client.Server);

        private ClusterAgent AddUnusedHost() => cluster.Add($"unused{cluster.Agents.Count}");

        /// <param name="guest">A further running client, which may be in either cluster.</param>
        private async Task CheckAsync(TimeSpan delay, ClusterAgent? guest = null)
        {
            await cluster.Delay(delay);
            string history = string.Join("; ", _history);
            foreach (ClusterAgent server in _servers)
            {
                ClusterAgent[] pool = [server, .. _clients.Where(client => client.Server == server).Select(static client => client.Agent)];
                string[] expected = [.. pool.Select(static agent => agent.Name).Order(StringComparer.Ordinal)];
                foreach (ClusterAgent agent in pool)
                {
                    await cluster.UntilAsync(
                        async () => (await agent.ListLiveMembersAsync()).Where(name => name != guest?.Name).SequenceEqual(expected),
                        $"{agent} to list only {string.Join(' ', expected)} after {history}");
                    // The member list hides the servers of other clusters.
                    Assert.False(agent.Log.Contains("ignoring a server", StringComparison.Ordinal), $"{agent} met both servers after {history}");
                }
            }

            foreach (Client client in _clients)
            {
                client.Lock ??= await cluster.LockAsync(client.Agent);
                Assert.True(await client.Server.IsLockedAsync(client.Lock), $"{client.Agent} lost its lock after {history}");
            }
        }
    }
}
