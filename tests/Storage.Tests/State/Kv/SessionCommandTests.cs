using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tests.State;

public sealed class SessionCommandTests : IDisposable
{
    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData("", "n1", "", "", "Missing session ID")]
    [InlineData(StateFixture.SessionId, "n1", "burn", "", "Invalid session behavior: burn")]
    [InlineData(StateFixture.SessionId, "none", "", "", "Missing node registration")]
    [InlineData(StateFixture.SessionId, "n1", "", "gone", "Missing check 'gone' registration")]
    [InlineData(StateFixture.SessionId, "n1", "", "bad", "Check 'bad' is in critical state")]
    public void Create_reports_what_is_missing(string id, string node, string behavior, string check, string error)
    {
        _fixture.Register("n1", checks: StateFixture.Check("n1", "bad", CheckStatus.Critical));
        Assert.Equal(new ApplyError(error), _fixture.CreateSession(node, behavior, id, check.Length == 0 ? [] : [check]));
        Assert.Equal(0ul, _fixture.State.IndexOf("sessions"));
    }

    [Fact]
    public void Created_session_is_found_by_id_and_node()
    {
        _fixture.Register("n1");
        Assert.Equal(StateFixture.SessionId, _fixture.CreateSession("N1", behavior: ""));
        Session session = _fixture.State.Session(StateFixture.SessionId.ToUpperInvariant(), null).Value!;
        Assert.Equal(("release", 2ul, 2ul), (session.Behavior, session.CreateIndex, session.ModifyIndex));
        Assert.Same(session, Assert.Single(_fixture.State.NodeSessions("n1", null).Value));
        Assert.Equal(2ul, _fixture.State.Sessions(null).Index);
    }

    [Fact]
    public void Unknown_operation_and_malformed_id_are_errors()
    {
        Assert.Equal(
            new ApplyError("Invalid Session operation 'renew'"),
            _fixture.Apply(new SessionRequest { Op = "renew", Session = new Session() }));
        Assert.Equal(
            new ApplyError("failed session lookup: index error: UUID must be 36 characters"),
            _fixture.Apply(new SessionRequest { Op = SessionRequest.Destroy, Session = new Session { Id = "x" } }));
    }

    [Theory]
    [InlineData("release")]
    [InlineData("delete")]
    public void Destroying_a_session_frees_its_keys(string behavior)
    {
        _fixture.Register("n1");
        _fixture.CreateSession("n1", behavior);
        _fixture.Kv(KvsOp.Lock, "k", "v", session: StateFixture.SessionId);
        Assert.Null(Destroy());
        if (behavior == "delete")
        {
            Assert.Null(_fixture.Get("k"));
            Assert.Equal(4ul, _fixture.State.IndexOf("tombstones"));
        }
        else
        {
            DirEntry entry = _fixture.Get("k")!;
            Assert.Equal(("", 1ul, 4ul), (entry.Session, entry.LockIndex, entry.ModifyIndex));
            Assert.Equal("v"u8.ToArray(), entry.Value);
        }

        Assert.Equal((4ul, 4ul), (_fixture.State.IndexOf("sessions"), _fixture.State.IndexOf("kvs")));
        Assert.Null(Destroy());
        Assert.Equal(4ul, _fixture.State.IndexOf("sessions"));
    }

    [Fact]
    public void Lock_delay_starts_on_session_invalidation_and_expires()
    {
        _fixture.Register("n1");
        _fixture.CreateSession("n1");
        _fixture.Kv(KvsOp.Lock, "k", "v", session: StateFixture.SessionId);
        Assert.Equal(TimeSpan.Zero, _fixture.Store.KvLockDelay("k"u8));
        Destroy();
        Assert.Equal(TimeSpan.FromSeconds(15), _fixture.Store.KvLockDelay("k"u8));
        Assert.Equal(TimeSpan.Zero, _fixture.Store.KvLockDelay("other"u8));
        _fixture.Time.Advance(TimeSpan.FromSeconds(14));
        Assert.Equal(TimeSpan.FromSeconds(1), _fixture.Store.KvLockDelay("k"u8));
        _fixture.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(TimeSpan.Zero, _fixture.Store.KvLockDelay("k"u8));
    }

    [Fact]
    public void Key_released_before_invalidation_has_no_lock_delay()
    {
        _fixture.Register("n1");
        _fixture.CreateSession("n1");
        _fixture.Kv(KvsOp.Lock, "k", "v", session: StateFixture.SessionId);
        _fixture.Kv(KvsOp.Unlock, "k", "v", session: StateFixture.SessionId);
        Destroy();
        Assert.Equal(TimeSpan.Zero, _fixture.Store.KvLockDelay("k"u8));
    }

    [Fact]
    public void Lock_delay_is_capped_at_one_minute()
    {
        _fixture.Register("n1");
        _fixture.Apply(new SessionRequest
        {
            Op = SessionRequest.Create,
            Session = new Session { Id = StateFixture.SessionId, Node = "n1", LockDelayNs = long.MaxValue },
        });
        _fixture.Kv(KvsOp.Lock, "k", "v", session: StateFixture.SessionId);
        Destroy();
        Assert.Equal(TimeSpan.FromSeconds(60), _fixture.Store.KvLockDelay("k"u8));
    }

    [Theory]
    [InlineData("critical")]
    [InlineData("check")]
    [InlineData("service")]
    [InlineData("node")]
    public void Session_is_invalidated_with_its_check_service_or_node(string cause)
    {
        _fixture.Register("n1", service: StateFixture.Service("web"), checks: StateFixture.Check("n1", "c", serviceId: "web"));
        _fixture.Apply(new SessionRequest
        {
            Op = SessionRequest.Create,
            Session = new Session { Id = StateFixture.SessionId, Node = "n1", ServiceChecks = [new SessionServiceCheck("C", "")] },
        });
        _fixture.Kv(KvsOp.Lock, "k", "v", session: StateFixture.SessionId);
        Assert.NotNull(_fixture.Get("k"));
        object? result = cause switch
        {
            "critical" => _fixture.Register("n1", checks: StateFixture.Check("n1", "c", CheckStatus.Critical, "web")),
            "check" => _fixture.Apply(new DeregisterRequest { Node = "n1", CheckId = "c" }),
            "service" => _fixture.Apply(new DeregisterRequest { Node = "n1", ServiceId = "web" }),
            _ => _fixture.Apply(new DeregisterRequest { Node = "n1" }),
        };
        Assert.Null(result);
        Assert.Null(_fixture.State.Session(StateFixture.SessionId, null).Value);
        Assert.Equal(("", 4ul), (_fixture.Get("k")!.Session, _fixture.State.IndexOf("sessions")));
        Assert.Equal(0, _fixture.State.Tables.SessionsByCheck.Count + _fixture.State.Tables.SessionsByNode.Count);
    }

    [Fact]
    public void Failed_registration_rolls_back_session_invalidation_and_lock_delays()
    {
        _fixture.Register("n1", checks: StateFixture.Check("n1", "c"));
        _fixture.CreateSession("n1", checks: "c");
        _fixture.Kv(KvsOp.Lock, "k", "v", session: StateFixture.SessionId);
        Assert.IsType<ApplyError>(_fixture.Register(
            "n1", checks: [StateFixture.Check("n1", "c", CheckStatus.Critical), StateFixture.Check("n1", "x", serviceId: "none")]));
        Assert.NotNull(_fixture.State.Session(StateFixture.SessionId, null).Value);
        Assert.Equal(StateFixture.SessionId, _fixture.Get("k")!.Session);
        Assert.Equal(TimeSpan.Zero, _fixture.Store.KvLockDelay("k"u8));
        Assert.Equal(CheckStatus.Passing, _fixture.State.NodeCheck("n1", "c")!.Status);
    }

    private object? Destroy() =>
        _fixture.Apply(new SessionRequest { Op = SessionRequest.Destroy, Session = new Session { Id = StateFixture.SessionId } });
}
