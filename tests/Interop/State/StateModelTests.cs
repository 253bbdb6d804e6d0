using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Interop.Tests.State;

/// <summary>Checks that random commands return the same results as in Consul, including error messages.</summary>
public sealed class StateModelTests
{
    [PeerTheory(PeerStateMachine.Name)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Acl_commands(int seed)
    {
        using var model = new StateModel();
        var commands = new RandomAcl(new Random(seed), model);
        for (int i = 1; i <= 3000; i++)
        {
            commands.Next();
            if (i % 500 == 0) model.Exchange();
        }

        Assert.InRange(model.Rejected, 300, 2700);
    }

    [PeerTheory(PeerStateMachine.Name)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Prepared_queries(int seed)
    {
        using var model = new StateModel();
        var commands = new RandomQueries(new Random(seed), model);
        commands.Begin();
        for (int i = 1; i <= 3000; i++)
        {
            commands.Next();
            if (i % 500 == 0) model.Exchange();
        }

        Assert.InRange(model.Rejected, 300, 2700);
    }

    [PeerTheory(PeerStateMachine.Name)]
    [InlineData(1)]
    public void Templates(int seed)
    {
        using var model = new StateModel();
        var commands = new RandomQueries(new Random(seed), model);
        for (int i = 0; i < 3000; i++) commands.NextTemplate();
        Assert.InRange(model.Rejected, 300, 2700);
    }

    [PeerTheory(PeerStateMachine.Name)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Service_mesh(int seed)
    {
        using var model = new StateModel();
        var commands = new RandomMesh(new Random(seed), model);
        for (int i = 1; i <= 3000; i++)
        {
            commands.Next();
            if (i % 500 == 0) model.Exchange();
        }

        Assert.InRange(model.Rejected, 300, 2700);
    }

    /// <summary>Commands too large for one log entry are chunked. This test covers arbitrary chunk sequences.</summary>
    [PeerTheory(PeerStateMachine.Name)]
    [InlineData(1)]
    [InlineData(2)]
    public void Chunked_commands(int seed)
    {
        using var model = new StateModel();
        var commands = new RandomChunks(new Random(seed), model);
        for (int i = 0; i < 3000; i++) commands.Next();
        model.Exchange();
        Assert.InRange(commands.Completed, 300, 2700);
    }

    /// <summary>A proxy's config can be nested to any depth.</summary>
    [PeerFact(PeerStateMachine.Name)]
    public void Deeply_nested_proxy_config()
    {
        using var model = new StateModel();
        FreeMap map = new([new("end", "x")]);
        for (int i = 0; i < 2000; i++) map = new FreeMap([new("a", i % 2 == 0 ? map : new List<object?> { map })]);
        var service = new NodeService { Id = "web", Service = "web", Proxy = new ServiceProxy { Config = map } };
        for (int i = 0; i < 2; i++)
            model.Apply(CommandType.Register, new RegisterRequest { Node = "n", Address = "127.0.0.1", Service = service }, RegisterRequestCodec.Write);
        model.Exchange();
    }
}
