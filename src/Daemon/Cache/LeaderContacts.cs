using System.Collections.Concurrent;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache;

/// <summary>
/// Tracks how current the servers are that feed the agent cache, the views and the event streams. A subscription or blocking query is
/// silent both when nothing changes and when its server has lost the leader, so this class probes the server with a minimal stale read.
/// Probes are sent only while cached results are requested or a stream is open. Thread safe.
/// </summary>
/// <param name="datacenter">The agent's datacenter.</param>
internal sealed class LeaderContacts(RpcServices services, string datacenter, TimeProvider time)
{
    /// <summary>A request waits for a new sample if the last one is older than this.</summary>
    internal static readonly TimeSpan SampleLifetime = TimeSpan.FromSeconds(5);

    /// <summary>How long after the start of a probe requests wait for it. Cached results must stay available during an outage.</summary>
    internal static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(500);

    /// <summary>A node that does not exist, so that the reply has only metadata and needs no permission.</summary>
    private const string ProbedNode = "_leader-contact";

    private readonly ConcurrentDictionary<(RpcServerAddress? Server, string Datacenter), Source> _sources = new();
    private readonly long _start = time.GetTimestamp();

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Returns a server's contact with its leader. Completes synchronously while the last sample is recent enough.</summary>
    /// <param name="server">The server that feeds the result; null on a server agent, or if there is none.</param>
    public async ValueTask<LeaderContact> GetAsync(RpcServerAddress? server, QueryRequest request)
    {
        Source source = GetSource(server, request);
        TimeSpan now = Now;
        Sample? sample = source.Last;
        if (sample is not null && now - sample.TakenAt <= SampleLifetime && !request.IsTooStale(now - sample.CurrentAt))
        {
            if (now - sample.TakenAt >= SampleLifetime / 2) Probe(source);
            return sample.KnownLeader ? new LeaderContact(sample.TakenAt - sample.CurrentAt, KnownLeader: true) : UpperBound(sample, false);
        }

        (Task probe, TimeSpan startedAt) = Probe(source);
        TimeSpan left = startedAt + WaitMax - now;
        if (left > TimeSpan.Zero) await probe.WaitAtMostAsync(left, time, request.Cancellation);
        if (!probe.IsCompleted) return UpperBound(sample, knownLeader: false);
        await probe;
        sample = source.Last!;
        return sample.KnownLeader && !request.IsTooStale(Now - sample.CurrentAt)
            ? new LeaderContact(sample.TakenAt - sample.CurrentAt, KnownLeader: true) : UpperBound(sample, sample.KnownLeader);
    }

    /// <summary>Probes a server now. If the server is unresponsive, the hedged probe makes the agent switch to another server.</summary>
    public void Check(RpcServerAddress? server, QueryRequest request) => Probe(GetSource(server, request));

    /// <summary>Without any sample, a result can be as old as the agent.</summary>
    private LeaderContact UpperBound(Sample? sample, bool knownLeader) => new(Now - (sample?.CurrentAt ?? TimeSpan.Zero), knownLeader);

    private Source GetSource(RpcServerAddress? server, QueryRequest request) => _sources.GetOrAdd(
        (server, request.Datacenter.Length == 0 ? datacenter : request.Datacenter), static key => new Source(key.Server, key.Datacenter));

    /// <summary>Starts a probe, or joins the probe in flight.</summary>
    private (Task Probe, TimeSpan StartedAt) Probe(Source source)
    {
        lock (source.Gate)
        {
            if (source.InFlight.Probe.IsCompleted) source.InFlight = (ProbeAsync(source), Now);
            return source.InFlight;
        }
    }

    private async Task ProbeAsync(Source source)
    {
        var request = new NodeSpecificRequest
        {
            Node = ProbedNode,
            Datacenter = source.Datacenter,
            AllowStale = true,
            IsUrgent = true,
            Affinity = new ServerAffinity { Server = source.Server },
        };
        TimeSpan sentAt = Now;
        RpcResult<IReadOnlyList<HealthCheck>> reply = await services.CallAsync(HealthMethods.NodeChecks, request);
        // Another server's reply says nothing about this server.
        bool isValid = reply.Error is null && (source.Server is null || source.Server == request.Affinity.Server)
            && ServerLag.Measure(reply.Meta) != TimeSpan.MaxValue;
        source.Last = isValid
            ? new Sample(sentAt, sentAt - reply.Meta.LastContact, reply.Meta.KnownLeader)
            : new Sample(Now, source.Last?.CurrentAt ?? TimeSpan.Zero, KnownLeader: false);
        // Requests can name any number of datacenters that do not exist.
        if (reply.Error is { } error && RpcErrors.IsNoPathToDatacenter(error) && source.Last.CurrentAt == TimeSpan.Zero)
            _sources.TryRemove((source.Server, source.Datacenter), out _);
    }

    /// <param name="CurrentAt">The last time at which the server is known to have had the leader's state.</param>
    private sealed record Sample(TimeSpan TakenAt, TimeSpan CurrentAt, bool KnownLeader);

    private sealed class Source(RpcServerAddress? server, string datacenter)
    {
        public RpcServerAddress? Server => server;

        public string Datacenter => datacenter;

        /// <summary>Guards <see cref="InFlight"/>.</summary>
        public Lock Gate { get; } = new();

        public (Task Probe, TimeSpan StartedAt) InFlight { get; set; } = (Task.CompletedTask, default);

        public Sample? Last { get; set; }
    }
}

/// <summary>How current a server's state is.</summary>
/// <param name="LastContact">The time since the server last had the leader's state; an upper bound if the server did not reply.</param>
internal readonly record struct LeaderContact(TimeSpan LastContact, bool KnownLeader)
{
    /// <summary>Returns the metadata of a cached result with this contact.</summary>
    public QueryMeta Apply(in QueryMeta meta) =>
        meta with { LastContactNs = LastContact.Ticks * TimeSpan.NanosecondsPerTick, KnownLeader = KnownLeader };

    /// <summary>Returns the age of a cached result, which grows while the feed is disconnected or its server has no leader.</summary>
    public TimeSpan GetAge(TimeSpan disconnected) => KnownLeader || disconnected > TimeSpan.Zero ? disconnected : LastContact;
}
