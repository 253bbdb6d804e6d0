using System.Net;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Cache;

public sealed class LeaderContactTests
{
    private static readonly RpcServerAddress s_server = new("dc1", "a", new IPEndPoint(IPAddress.Loopback, 1), 2);

    private readonly FakeTimeProvider _time = new();
    private readonly LeaderContacts _contacts;
    private Func<QueryRequest, ValueTask<RpcResult<IReadOnlyList<HealthCheck>>>> _reply = static _ => Reply(0, knownLeader: true);
    private int _probes;

    public LeaderContactTests() => _contacts = new LeaderContacts(
        new MethodTable().Serve(HealthMethods.NodeChecks, request =>
        {
            _probes++;
            return _reply(request);
        }).AsServices(),
        "dc1",
        _time);

    [Fact]
    public async Task Requests_share_a_recent_sample()
    {
        for (int i = 0; i < 100; i++) Assert.Equal(Contact(0, true), await GetAsync());
        Assert.Equal(1, _probes);
        _time.Advance(LeaderContacts.SampleLifetime / 2);
        Assert.Equal((Contact(0, true), 2), (await GetAsync(), _probes));
    }

    [Fact]
    public async Task Last_contact_grows_without_a_leader()
    {
        await GetAsync();
        _time.Advance(TimeSpan.FromSeconds(10));
        _reply = static _ => Reply(8, knownLeader: false);
        Assert.Equal(Contact(8, false), await GetAsync());
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(Contact(9, false), await GetAsync());
    }

    [Fact]
    public async Task Former_leader_that_reports_no_age_is_not_current()
    {
        await GetAsync();
        _time.Advance(TimeSpan.FromSeconds(10));
        _reply = static _ => Reply(0, knownLeader: false);
        Assert.Equal(Contact(10, false), await GetAsync());
    }

    [Fact]
    public async Task Sample_older_than_max_stale_is_not_trusted()
    {
        await GetAsync();
        _time.Advance(TimeSpan.FromSeconds(2));
        _reply = static _ => Reply(2, knownLeader: true);
        Assert.Equal(Contact(0, true), await GetAsync());
        Assert.Equal(Contact(2, true), await GetAsync(maxStale: TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public async Task Reply_from_another_server_does_not_count()
    {
        await GetAsync();
        _time.Advance(TimeSpan.FromSeconds(10));
        _reply = static request =>
        {
            request.Affinity!.Server = s_server with { Node = "b" };
            return Reply(0, knownLeader: true);
        };
        Assert.Equal(Contact(10, false), await GetAsync());
    }

    [Fact]
    public async Task Unresponsive_server_delays_requests_only_once()
    {
        await GetAsync();
        _time.Advance(TimeSpan.FromSeconds(10));
        _reply = static _ => new(new TaskCompletionSource<RpcResult<IReadOnlyList<HealthCheck>>>().Task);
        Task<LeaderContact> first = GetAsync();
        Assert.False(first.IsCompleted);
        _time.Advance(LeaderContacts.WaitMax);
        Assert.Equal(Contact(10.5, false), await first.WaitAsync(Until.Deadline));
        Assert.True(GetAsync().IsCompleted);
        Assert.Equal(2, _probes);
    }

    private static LeaderContact Contact(double seconds, bool knownLeader) => new(TimeSpan.FromSeconds(seconds), knownLeader);

    private static ValueTask<RpcResult<IReadOnlyList<HealthCheck>>> Reply(int seconds, bool knownLeader) =>
        new(RpcResult<IReadOnlyList<HealthCheck>>.Ok([], new QueryMeta(1, TimeSpan.FromSeconds(seconds), knownLeader)));

    private Task<LeaderContact> GetAsync(TimeSpan maxStale = default) =>
        _contacts.GetAsync(s_server, new DcSpecificRequest { AllowStale = true, MaxStale = maxStale }).AsTask();
}
