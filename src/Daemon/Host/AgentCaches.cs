using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Changes;
using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Cache.Groups;
using Consul.Fast.Daemon.Cache.Views;
using Consul.Fast.Daemon.Cache.Views.Subscriptions;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Http.Streams;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>The agent's caches of server replies: the agent cache, the materialized service views and KV change streams.</summary>
internal sealed class AgentCaches : IDisposable
{
    private readonly ServerStreams? _streams;
    private readonly KvListings? _listings;

    /// <param name="client">Null on a server, whose views read the local state.</param>
    public AgentCaches(
        AgentConfig config, RpcServices services, ITokenResolver callers, ClientNode? client, TimerWheel timers,
        AgentProcessContext context)
    {
        string datacenter = config.Node.Datacenter;
        var authorizer = new DeliveryAuthorizer(callers, datacenter, deniesWhenDown: config.Acl.DownPolicy == "deny", context.Time);
        ILogger cacheLogger = context.Logging.CreateLogger("agent.cache");
        Contacts = new LeaderContacts(services, datacenter, context.Time);
        Cache = new AgentCache(services, authorizer, Contacts, datacenter, GetLimits(config), context.Time, context.Metrics, cacheLogger);
        Groups = new DatacenterGroups(new KnownDatacenters(services, context.Time), datacenter, context.Metrics, context.Time);
        Groups.Reload(config.DatacenterGroups);
        GroupReader = new GroupReader(Groups, Cache);
        Leaves = new LeafCertificates(Cache, datacenter, context.Time) { Logger = cacheLogger };
        Events = new EventStreams(authorizer, context.Time, context.Metrics, context.Logging.CreateLogger("agent.http"));
        Changes = new KvChangeFeeds(services, authorizer, datacenter, timers, context.Metrics, cacheLogger);
        if (client is not null)
        {
            _listings = new KvListings(datacenter, () => client.HasOutdatedServers, context.Time);
            Lists = new KvListReader(services, _listings, context.Time);
        }

        if (!config.Server.UseStreamingBackend) return;
        ILogger logger = context.Logging.CreateLogger("agent.rpcclient.health");
        IViewFeed feed = new QueryFeed(services, context.Time);
        if (client is not null)
        {
            var streams = new ServerStreams(client.Servers, client.Dialer, context.Time, context.Metrics, logger);
            feed = new SubscriptionFeed(streams, new QueryFeed(services, context.Time) { IsOver = () => !streams.AreWithoutStreams });
            _streams = streams;
        }

        Views = new ServiceViews(feed, authorizer, Contacts, datacenter, context.Time, logger);
    }

    public AgentCache Cache { get; }

    public LeaderContacts Contacts { get; }

    public DatacenterGroups Groups { get; }

    public GroupReader GroupReader { get; }

    public KvChangeFeeds Changes { get; }

    /// <summary>Serves blocking queries for KV prefixes; null on a server.</summary>
    public KvListReader? Lists { get; }

    /// <summary>The leaf certificates of local services.</summary>
    public LeafCertificates Leaves { get; }

    /// <summary>Null if the streaming backend is disabled, so that each request goes to the servers.</summary>
    public ServiceViews? Views { get; }

    /// <summary>The open streams of Server-Sent Events.</summary>
    public EventStreams Events { get; }

    /// <summary>Applies the reloadable settings.</summary>
    public void Reload(AgentConfig config)
    {
        Cache.Reload(GetLimits(config));
        Groups.Reload(config.DatacenterGroups);
    }

    public void Dispose()
    {
        Events.Dispose();
        Changes.Dispose();
        _listings?.Dispose();
        Views?.Dispose();
        _streams?.Dispose();
        Cache.Dispose();
    }

    private static CacheLimits GetLimits(AgentConfig config) =>
        new(config.Limits.CacheEntryFetchRate, config.Limits.CacheEntryFetchMaxBurst);
}
