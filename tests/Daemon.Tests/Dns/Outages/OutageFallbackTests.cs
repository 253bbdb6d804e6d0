using System.Net;
using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Dns;
using Consul.Fast.Daemon.Dns.Answers;
using Consul.Fast.Daemon.Dns.Outages;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Dns.Outages;

/// <summary>Tests <c>dns_config.stale_if_error</c> on the client agent n1, against scripted servers.</summary>
public sealed class OutageFallbackTests : IMethodBinder, IDisposable
{
    private const string Web = "web.service.consul", Query = "q.query.consul", Failed = "SERVFAIL";
    private const string DialError = RpcErrors.GettingClientPrefix + "failed to get conn: connection refused";

    private static readonly DnsConfig s_enabled = new()
    {
        StaleIfError = TimeSpan.FromHours(24),
        NodeTtl = TimeSpan.FromSeconds(9),
        ServiceTtl = SortedMap<TimeSpan>.Create([KeyValuePair.Create("*", TimeSpan.FromSeconds(9))]),
    };

    private readonly FakeTimeProvider _time = new();
    private readonly TimerWheel _timers;
    private readonly LocalState _local;
    private Responder _responder;
    private CheckServiceNode[] _rows = [Instance(1), Instance(2)];
    private MemberList _members = [];
    private bool _hasLeader = true;
    private Task _readDelay = Task.CompletedTask;
    private Task _probeDelay = Task.CompletedTask;
    private ServiceQuery? _selection;
    private string? _readError;
    private string? _probeError;
    private string _token = "first";
    private bool _probesTimeOut;
    private int _reads;
    private int _probes;

    public OutageFallbackTests()
    {
        _timers = new TimerWheel(_time);
        _local = new LocalState(new LocalStateOptions("n1", TimeSpan.Zero), _timers);
        _local.AddService(Instance(1).Service, "", [new HealthCheck { CheckId = "c", ServiceId = "web", Status = CheckStatus.Passing }]);
        _responder = CreateResponder(new AgentConfig { Dns = s_enabled });
    }

    public void Dispose() => _timers.Dispose();

    [Theory]
    [InlineData(Web, "A", RpcErrors.NoServers)]
    [InlineData(Web, "SRV", DialError)]
    [InlineData(Query, "A", RpcErrors.MakingCallPrefix + RpcErrors.EndOfFile)]
    [InlineData("n2.node.consul", "A", RpcErrors.MakingCallPrefix + RpcErrors.NoLeader)]
    [InlineData("web.virtual.consul", "A", DialError)]
    [InlineData("2.2.0.192.in-addr.arpa", "PTR", DialError)]
    [InlineData("consul", "NS", DialError)]
    public async Task Last_result_has_no_TTL_and_is_counted(string name, string type, string error)
    {
        string[] fresh = await ListRecordsAsync();
        Assert.Contains(" 9 IN ", fresh[0], StringComparison.Ordinal);
        Assert.Empty(_responder.GetStats());
        _readError = _probeError = error;
        Assert.Equal(fresh.Select(static record => record.Replace(" 9 IN ", " 0 IN ", StringComparison.Ordinal)), await ListRecordsAsync());
        _readError = null;
        Assert.Equal(fresh, await ListRecordsAsync());
        Assert.Contains(new("stale_if_error_responses", "1"), Assert.Single(_responder.GetStats()).Values);

        async Task<string[]> ListRecordsAsync()
        {
            DnsMessage response = await ResolveAsync(name, type);
            return [.. response.Answers.Concat(response.Additional).Order(StringComparer.Ordinal)];
        }
    }

    [Fact]
    public async Task Last_result_serves_only_its_own_read_and_token()
    {
        await LoseServersAfterAsync(Web);
        Assert.Equal("NOERROR", (await ResolveAsync(Web, "AAAA")).Code);
        foreach (string name in (string[])["db.service", "v2.web.service", "web.connect", "web.service.dc2", "web.service.east.peer"])
            Assert.Equal(Failed, await QueryAsync(name + ".consul"));
        _token = "second";
        Assert.Equal(Failed, await QueryAsync(Web));
    }

    [Theory]
    [InlineData(null, "NXDOMAIN", Failed, "1 2")]
    [InlineData("Query not found", "NXDOMAIN", Failed, "1 2")]
    [InlineData(RpcErrors.PermissionDenied, Failed, Failed, "1 2")]
    [InlineData(RpcErrors.TokenNotFound, Failed, Failed, Failed)]
    [InlineData(RpcErrors.RetryElsewhere, Failed, "1 2", "1 2")]
    [InlineData(RpcErrors.DatacenterUnreachable, Failed, "1 2", "1 2")]
    [InlineData(DialError, Failed, "1 2", "1 2")]
    public async Task Reply_of_a_server_takes_precedence(string? error, string response, string inOutage, string otherInOutage)
    {
        await LoseServersAfterAsync(Web, Query);
        (_rows, _readError) = ([], error is null ? null : RpcErrors.MakingCallPrefix + error);
        Assert.Equal(response, await QueryAsync(Query));
        _readError = DialError;
        Assert.Equal((inOutage, otherInOutage), (await QueryAsync(Query), await QueryAsync(Web)));
    }

    [Theory]
    [InlineData(100_000, 86_400)]
    [InlineData(30, 28)]
    public async Task Last_result_expires(int maxStaleSeconds, int servedSeconds)
    {
        await LoseServersAfterAsync(Web);
        _responder.Reload(new AgentConfig { Dns = s_enabled with { MaxStale = TimeSpan.FromSeconds(maxStaleSeconds) } });
        _time.Advance(TimeSpan.FromSeconds(servedSeconds));
        Assert.Equal("1 2", await QueryAsync(Web));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(Failed, await QueryAsync(Web));
    }

    [Fact]
    public async Task Default_and_stricter_settings_serve_no_last_result()
    {
        AgentConfig denying = new() { Dns = s_enabled, Acl = new() { Enabled = true, DownPolicy = "deny" } };
        foreach (AgentConfig config in (AgentConfig[])[new(), new() { Dns = s_enabled with { AllowStale = false } }, denying])
        {
            _responder = CreateResponder(config);
            await LoseServersAfterAsync(Web);
            Assert.Equal(Failed, await QueryAsync(Web));
        }
    }

    [Theory]
    [InlineData(Web, "2")]
    [InlineData(Query, "2")]
    [InlineData("web.service.dc2.consul", "1 2")]
    [InlineData("q.query.dc2.consul", "1 2")]
    public async Task Local_instance_follows_the_local_state(string name, string remaining)
    {
        await LoseServersAfterAsync(name);
        _local.UpdateCheck("c", CheckStatus.Critical, "");
        Assert.Equal(remaining, await QueryAsync(name));
        _local.UpdateCheck("c", CheckStatus.Passing, "");
        Assert.Equal("1 2", await QueryAsync(name));
        _local.AddCheck(new HealthCheck { CheckId = "_node_maintenance", Status = CheckStatus.Critical }, "");
        Assert.Equal(remaining, await QueryAsync(name));
        _local.RemoveCheck("_node_maintenance");
        _local.RemoveService("web");
        Assert.Equal(remaining, await QueryAsync(name));
        _local.AddService(Instance(1).Service with { Port = 81 }, "");
        Assert.Equal(remaining, await QueryAsync(name));
    }

    [Theory]
    [InlineData("primary.web.service.consul", false, "2")]
    [InlineData("primary.web.service.consul", true, "1 2")]
    [InlineData(Web, false, "1 2")]
    [InlineData(Query, false, "2")]
    public async Task Local_instance_follows_its_tags(string name, bool overridesTags, string remaining)
    {
        NodeService primary = Instance(1).Service with { Tags = ["Primary"], EnableTagOverride = overridesTags };
        (_rows, _selection) = ([Instance(1) with { Service = primary }, Instance(2)], new ServiceQuery { Tags = ["primary"] });
        _local.AddService(primary, "");
        await LoseServersAfterAsync(name);
        Assert.Equal("1 2", await QueryAsync(name));
        _local.AddService(primary with { Tags = ["standby"] }, "");
        Assert.Equal(remaining, await QueryAsync(name));
    }

    [Theory]
    [InlineData(true, "", CheckStatus.Warning, "2")]
    [InlineData(false, "", CheckStatus.Warning, "1 2")]
    [InlineData(true, "c", CheckStatus.Critical, "1 2")]
    public async Task Local_instance_follows_the_health_rules_of_its_query(bool onlyPassing, string ignored, string status, string remaining)
    {
        _selection = new ServiceQuery { OnlyPassing = onlyPassing, IgnoreCheckIds = [ignored] };
        await LoseServersAfterAsync(Query);
        _local.UpdateCheck("c", status, "");
        Assert.Equal(remaining, await QueryAsync(Query));
    }

    [Theory]
    [InlineData(Web, MemberStatus.Left, "3")]
    [InlineData(Web, MemberStatus.Failed, "3")]
    [InlineData(Query, MemberStatus.Left, "3")]
    [InlineData(Query, MemberStatus.Failed, "3")]
    [InlineData("web.service.dc2.consul", MemberStatus.Failed, "2 3")]
    [InlineData("q.query.dc2.consul", MemberStatus.Failed, "2 3")]
    public async Task Departed_member_is_removed_unless_no_instance_remains(string name, MemberStatus status, string remaining)
    {
        _rows = [OnMember(2), OnMember(3)];
        await LoseServersAfterAsync(name);
        SetStatus(2, status);
        Assert.Equal(remaining, await QueryAsync(name));
        Assert.Equal(remaining.Split(' ').Length, (await ResolveAsync(name, "SRV")).Answers.Length);
        SetStatus(3, status);
        Assert.Equal("2 3", await QueryAsync(name));
        SetStatus(2, MemberStatus.Alive);
        SetStatus(3, MemberStatus.Alive);
        Assert.Equal("2 3", await QueryAsync(name));
    }

    [Fact]
    public async Task Departed_member_stays_if_the_other_instances_are_critical()
    {
        _rows = [OnMember(2), OnMember(3, CheckStatus.Critical)];
        await LoseServersAfterAsync(Web);
        SetStatus(2, MemberStatus.Failed);
        Assert.Equal("2", await QueryAsync(Web));
    }

    [Fact]
    public async Task External_imported_and_ignored_nodes_stay_despite_a_failed_member_of_their_name()
    {
        CheckServiceNode imported = OnMember(3) with { Node = Instance(3).Node with { PeerName = "east" } };
        foreach (CheckServiceNode instance in (CheckServiceNode[])[Instance(3), imported, OnMember(3, CheckStatus.Critical)])
        {
            _rows = [OnMember(2), instance];
            await LoseServersAfterAsync(Query);
            SetStatus(3, MemberStatus.Failed);
            Assert.Equal("2 3", await QueryAsync(Query));
        }
    }

    [Theory]
    [InlineData(Web)]
    [InlineData(Query)]
    public async Task Reply_loses_departed_members_only_while_its_server_has_no_leader(string name)
    {
        _rows = [OnMember(2), OnMember(3)];
        SetStatus(2, MemberStatus.Failed);
        Assert.Equal("2 3", await QueryAsync(name));
        _hasLeader = false;
        Assert.Equal("3", await QueryAsync(name));
        _hasLeader = true;
        Assert.Equal("2 3", await QueryAsync(name));
    }

    [Fact]
    public async Task Name_without_a_last_result_fails_once_the_servers_are_silent()
    {
        _readDelay = _probeDelay = new TaskCompletionSource().Task;
        long start = _time.GetTimestamp();
        Task<string> first = QueryAsync("web.node.consul");
        await AdvanceUntilAsync(() => first.IsCompleted);
        Assert.True(_time.GetElapsedTime(start) >= OutageFallback.PauseMax);
        Assert.Equal((Failed, Failed, 1), (await first, await QueryAsync(Web), _reads));
    }

    [Fact]
    public async Task Quiet_host_waits_out_a_silence_only_once()
    {
        var silence = new TaskCompletionSource();
        (_readDelay, _probeDelay, _probesTimeOut) = (silence.Task, silence.Task, true);
        Task<string> first = QueryAsync("web.node.consul");
        await AdvanceUntilAsync(() => first.IsCompleted && Volatile.Read(ref _probes) >= 4);
        Assert.Equal((Failed, 1), (await QueryAsync(Web).WaitAsync(Until.Deadline), _reads));

        silence.SetResult();
        await Until.True(async () => await QueryAsync(Web) == "1 2", "the end of the silence");
    }

    [Fact]
    public async Task Name_without_a_last_result_is_answered_after_a_short_pause()
    {
        await QueryAsync(Query);
        var pause = new TaskCompletionSource();
        _readDelay = _probeDelay = pause.Task;
        Task<string> early = QueryAsync(Web), known = QueryAsync(Query);
        await AdvanceUntilAsync(() => Volatile.Read(ref _probes) > 0);
        int steps = 15;
        await Until.True(() =>
        {
            if (steps-- > 0) _time.Advance(TimeSpan.FromMilliseconds(100));
            return steps < 0 && known.IsCompleted;
        });

        Task<string> late = QueryAsync("n2.node.consul");
        pause.SetResult();
        Assert.Equal(("1 2", "1 2", "2"), (await known, await early, await late));
    }

    [Fact]
    public async Task Name_without_a_remaining_instance_is_not_denied()
    {
        _rows = [Instance(1)];
        await LoseServersAfterAsync(Web, Query);
        _local.RemoveService("web");
        Assert.Equal((Failed, Failed), (await QueryAsync(Web), await QueryAsync(Query)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Silence_delays_only_the_first_lookup_and_a_late_reply_ends_it(bool isProbe)
    {
        await QueryAsync(Web);
        TaskCompletionSource read = new(), probe = new();
        (_readDelay, _probeDelay) = (read.Task, probe.Task);
        long start = _time.GetTimestamp();
        Task<string> first = QueryAsync(Web);
        await AdvanceUntilAsync(() => first.IsCompleted);
        Assert.True(_time.GetElapsedTime(start) >= TimeSpan.FromSeconds(1));
        Assert.Equal(("1 2", "1 2"), (await first, await QueryAsync(Web)));
        Assert.Equal((2, 1), (_reads, _probes));

        (_rows, _readDelay) = ([Instance(3)], Task.CompletedTask);
        (isProbe ? probe : read).SetResult();
        await Until.True(async () => await QueryAsync(Web) == "3", "the late reply");
        _rows = [Instance(4)];
        Assert.Equal("4", await QueryAsync(Web));
    }

    [Fact]
    public async Task Slow_read_from_available_servers_is_awaited()
    {
        await QueryAsync(Query);
        var read = new TaskCompletionSource();
        (_readDelay, _rows) = (read.Task, [Instance(3)]);
        Task<string> slow = QueryAsync(Query);
        await AdvanceUntilAsync(() => Volatile.Read(ref _probes) >= 4);
        read.SetResult();
        Assert.Equal("3", await slow);
    }

    Func<TRequest, ValueTask<RpcResult<TReply>>> IMethodBinder.Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) => async request =>
    {
        bool isProbe = request is NodeSpecificRequest { Node: "n1" };
        Interlocked.Increment(ref isProbe ? ref _probes : ref _reads);
        CancellationToken timeout = isProbe && _probesTimeOut && request is QueryRequest probe ? probe.Cancellation : default;
        await (isProbe ? _probeDelay : _readDelay).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (timeout.IsCancellationRequested) return RpcResult<TReply>.Fail(RpcErrors.Canceled);
        if ((isProbe ? _probeError : _readError) is { } error) return RpcResult<TReply>.Fail(error);
        object reply = request switch
        {
            NodeSpecificRequest => new NodeServiceList(Instance(2).Node, null),
            DcSpecificRequest => new[] { Instance(2).Node },
            PreparedQueryExecuteRequest query => new PreparedQueryExecuteResponse
            {
                Service = "web",
                Datacenter = query.Datacenter,
                Nodes = _rows,
                TieGroupEnds = [1, 2],
                Selection = _selection,
            },
            _ => typeof(TReply) == typeof(string) ? "240.0.0.1" : _rows,
        };
        return RpcResult<TReply>.Ok((TReply)reply, new QueryMeta(5, lastContact: TimeSpan.FromSeconds(2), knownLeader: _hasLeader));
    };

    private static CheckServiceNode Instance(int number) => new(
        new Node { Name = $"n{number}", Address = $"192.0.2.{number}", Datacenter = "dc1" }, new NodeService { Id = "web", Service = "web" }, []);

    private static CheckServiceNode OnMember(int number, string serfStatus = CheckStatus.Passing) =>
        Instance(number) with { Checks = [new HealthCheck { CheckId = LocalState.SerfCheckId, Status = serfStatus }] };

    private void SetStatus(int number, MemberStatus status) => _members = _members.With(new($"n{number}", IPAddress.None, 0, [], status));

    private Responder CreateResponder(AgentConfig config)
    {
        var services = new RpcServices(this, null!);
        var catalog = new CatalogReader(services, null, () => _token, NoMetrics.Instance, NullLogger.Instance)
        {
            Fallback = new OutageFallback(config, services, _local, _timers, NoMetrics.Instance),
            DepartedNodes = new DepartedNodeFilter(() => _members),
        };
        return new Responder(config, catalog, static _ => 0, _time, NoMetrics.Instance, NullLogger.Instance);
    }

    private Task AdvanceUntilAsync(Func<bool> condition) => Until.True(() =>
    {
        _time.Advance(OutageProbe.OverdueAfter / 2);
        return condition();
    });

    private async Task LoseServersAfterAsync(params string[] names)
    {
        _readError = null;
        foreach (string name in names) Assert.NotEmpty((await ResolveAsync(name, "A")).Answers);
        _readError = DialError;
    }

    /// <summary>Returns the last digit of each address, sorted, or else the response code.</summary>
    private async Task<string> QueryAsync(string name)
    {
        DnsMessage response = await ResolveAsync(name, "A");
        return response.Answers.Length == 0 ? response.Code : string.Join(' ', response.Answers.Select(static record => record[^1]).Order());
    }

    private async Task<DnsMessage> ResolveAsync(string name, string type)
    {
        var writer = new ReplyWriter(1);
        byte[] question = DnsMessage.Query(name, type), target = new byte[1000];
        int length = _responder.TryRespond(default, question, writer, target, out PendingQuery? later);
        return DnsMessage.Parse(later is null ? target[..length] : (await _responder.FinishAsync(later, question, writer)).ToArray());
    }
}
