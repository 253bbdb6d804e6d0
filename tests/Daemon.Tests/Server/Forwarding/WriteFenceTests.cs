using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Forwarding;

public sealed class WriteFenceTests
{
    [Fact]
    public async Task Agent_without_a_token_causes_a_limited_number_of_log_entries()
    {
        const int Burst = 2000, PerSecond = 100;
        var time = new FakeTimeProvider();
        await using TestServer server = await TestServer.StartAsync(time: time, access: new AclConfig { Enabled = true, DefaultPolicy = "deny" });
        await server.Levels.RaiseAsync(WriteId.Feature, RaiseCause.Write);
        ulong count = 0;

        await ExpectFencesAsync(Burst);
        time.Advance(TimeSpan.FromSeconds(1));
        await ExpectFencesAsync(PerSecond);

        async Task ExpectFencesAsync(int fences)
        {
            int before = server.Raft.Proposals;
            for (int i = 0; i < fences; i++) Assert.StartsWith(RpcErrors.PermissionDenied, await RetryAsync(), StringComparison.Ordinal);
            Assert.Equal(RpcErrors.RetryLater, await RetryAsync());
            Assert.Equal(fences, server.Raft.Proposals - before);
        }

        async Task<string?> RetryAsync()
        {
            var id = new WriteId { High = 1, Low = ++count, Age = 5, MayBeApplied = true };
            var write = new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = "a"u8.ToArray() }, WriteId = id };
            return (await server.PortServices.CallAsync(KvsMethods.Apply, write).AsTask().WaitAsync(Until.Deadline)).Error;
        }
    }
}
