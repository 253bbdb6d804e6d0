using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Outbound;

namespace Consul.Fast.Daemon.Tests.Checks;

/// <summary>A socket that has been reset no longer knows its peer's address, and throws an exception when asked for it.</summary>
public sealed class ResetConnectionTests
{
    [Fact]
    public async Task Check_gets_a_connection_or_a_dial_error()
    {
        await using var server = new ResettingServer();
        for (int i = 0; i < ResettingServer.Attempts; i++)
        {
            using var deadline = new Deadline(TimeSpan.FromSeconds(30), CancellationToken.None);
            Exception? error = await Record.ExceptionAsync(
                async () => (await Connection.OpenAsync(new Route("127.0.0.1", server.EndPoint.Port), deadline)).Dispose());
            if (error is not null) Assert.EndsWith("reset by peer", Assert.IsType<DialException>(error).Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Command_finds_the_agent_unreachable()
    {
        await using var server = new ResettingServer();
        Assert.True(ConsulClient.TryCreate(new ClientSettings { Address = $"{server.EndPoint}" }, out ConsulClient? created, out _));
        using ConsulClient client = created!;
        for (int i = 0; i < ResettingServer.Attempts; i++) Assert.Equal(0, (await client.GetAsync("/v1/kv/key")).Status);
    }
}
