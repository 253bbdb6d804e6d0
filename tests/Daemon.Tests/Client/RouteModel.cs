using System.Net;
using Consul.Fast.Daemon.Client.Core;

namespace Consul.Fast.Daemon.Tests.Client;

/// <summary>Drives a <see cref="LocalRoute"/> with servers that reply to probes immediately.</summary>
internal sealed class RouteModel(int seed = 1)
{
    public static readonly TimeSpan Current = TimeSpan.FromMilliseconds(50), Lagging = 2 * LocalRoute.LagMax;

    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(50);

    public LocalRoute Route { get; } = new(TimeSpan.Zero, new Random(seed).Next);

    public TimeSpan Now { get; private set; }

    /// <summary>The result of each server's probes.</summary>
    public Dictionary<string, TimeSpan?> Lags { get; } = [];

    public List<RpcServerAddress> InUse { get; } = [];

    public List<string> Probed { get; } = [];

    /// <summary>Called after each probe.</summary>
    public Action<string> OnProbed { get; set; } = static _ => { };

    public string Head => Route.Order.All[0].Node;

    public string StaleHead => Route.Order.ForStaleReads[0].Node;

    public static RpcServerAddress Address(string node) => new("dc1", node, new IPEndPoint(IPAddress.Loopback, 8300), 2);

    /// <summary>Adds a server, which is a read replica if its name starts with "r". Earlier replicas are preferred.</summary>
    public RouteModel Add(string node, TimeSpan? lag)
    {
        Lags[node] = lag;
        Route.Put(Address(node), isReplica: node[0] == 'r', rank: (ulong)Lags.Count);
        return this;
    }

    public bool HasBetter(string node) => Route.HasBetter(Address(node));

    public RouteModel Run(double seconds)
    {
        for (TimeSpan end = Now + TimeSpan.FromSeconds(seconds); Now < end;)
        {
            Now += s_step;
            (RpcServerAddress[] started, TimeSpan nextAt) = Route.StartProbes(InUse, nodes: 3, Now);
            Assert.True(nextAt > Now, "the loop would not wait");
            foreach (RpcServerAddress server in started)
            {
                Probed.Add(server.Node);
                Route.EndProbe(server, Lags[server.Node]);
                OnProbed(server.Node);
            }
        }

        return this;
    }
}
