using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests checks that follow a session.</summary>
public sealed class SessionCheckTests : IDisposable
{
    private const string First = StateFixture.SessionId;
    private const string Second = "f25db593-8c45-05d3-a882-c594ea925431";

    private static readonly HealthCheck s_check = StateFixture.Check("n1", "job", CheckStatus.Critical) with
    {
        Type = HealthCheck.SessionType,
        Definition = new HealthCheckDefinition { SessionName = "job" },
    };

    private readonly StateFixture _fixture = new();

    public SessionCheckTests() => _fixture.Register("n1", checks: s_check);

    private string Status => _fixture.State.NodeCheck("n1", "job")!.Status;

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Check_passes_while_a_session_with_its_name_exists()
    {
        _fixture.Store.Restore(new MemoryStream(_fixture.Snapshot()));
        Create(First, "n1", "job", "job");
        Assert.Equal(CheckStatus.Passing, Status);
        Create(Second, "n1", "job");
        Destroy(First);
        Assert.Equal(CheckStatus.Passing, Status);
        Destroy(Second);
        Assert.Equal(CheckStatus.Critical, Status);
    }

    [Fact]
    public void Sessions_of_other_names_and_nodes_have_no_effect()
    {
        _fixture.Register("n2");
        Create(First, "n1", "other");
        Create(Second, "n2", "job");
        Assert.Equal(CheckStatus.Critical, Status);
    }

    [Fact]
    public void Deleting_the_node_leaves_no_check()
    {
        _fixture.Register("n1", checks: StateFixture.Check("n1", "alive"));
        Create(First, "n1", "job", "alive");
        _fixture.Apply(new DeregisterRequest { Node = "n1" });
        Assert.Empty(_fixture.State.ChecksInState(CheckStatus.Any, null).Value);
    }

    [Fact]
    public void Only_new_content_needs_state_level_1()
    {
        Assert.Equal((1, 1), Levels(new RegisterRequest { Check = s_check }));
        Assert.Equal((0, 1), Levels(new RegisterRequest { Check = s_check with { Type = "" } }));
        Assert.Equal((0, 1), Levels(new RegisterRequest { Locality = new("west", "") }));
        Assert.Equal((0, 0), Levels(new RegisterRequest { Locality = new("", ""), Check = new HealthCheck { Type = "udp", ExposedPort = 1 } }));

        static (int Required, int Described) Levels(RegisterRequest request)
        {
            var buffer = new LevelBuffer();
            CommandCodec.Encode(request, buffer);
            return (buffer.Required.Level, buffer.Described.Level);
        }
    }

    private void Create(string id, string node, string name, params string[] checks) => Assert.Equal(id, _fixture.Apply(
        new SessionRequest { Op = SessionRequest.Create, Session = new Session { Id = id, Node = node, Name = name, NodeChecks = checks } }));

    private void Destroy(string id) =>
        _fixture.Apply(new SessionRequest { Op = SessionRequest.Destroy, Session = new Session { Id = id } });
}
