using System.Net;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests how the agent uses its host: threads, files, sockets and the environment of scripts.</summary>
[Trait("Platform", "uses files")]
public sealed class HostTests(SharedAgent shared) : IClassFixture<SharedAgent>
{
    [Fact]
    public async Task Thread_count_does_not_follow_the_core_count()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Environment = { ["DOTNET_PROCESSOR_COUNT"] = "64" } });
        (await agent.Api.Put("/v1/kv/a", "1")).Expect(200);

        // Idle thread pool threads end after 20 s, so only the permanent threads are counted.
        Assert.InRange(Directory.GetDirectories($"/proc/{agent.ProcessId}/task").Count(IsPermanent), 1, 60);

        static bool IsPermanent(string task)
        {
            try
            {
                return !File.ReadAllText($"{task}/comm").StartsWith(".NET TP", StringComparison.Ordinal);
            }
            catch (IOException)
            {
                // The thread has ended.
                return false;
            }
        }
    }

    [Fact]
    public async Task Scripts_inherit_only_the_runtime_settings_of_the_operator()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Environment = { ["DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT"] = "3" },
            Config = """
                {"enable_local_script_checks":true,"check":{"name":"c","args":["sh","-c","env | grep _NET_SOCKETS_"],"interval":"1s"}}
                """,
        });
        string? output = "";
        await Until.True(
            async () => (output = (await agent.Api.Get("/v1/agent/checks")).Json.GetProperty("c").GetProperty("Output").GetString()) != "",
            "the script has run");

        Assert.Equal("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT=3\n", output);
    }

    [Fact]
    [Trait("LinuxOnly", "needs a lock that does not rely on the runtime")]
    public async Task Files_are_read_while_another_process_holds_a_lock_on_them()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"node_meta":{"rack":"1"}}""" });
        // FileShare.None takes an exclusive flock.
        await using var locked = new FileStream(agent.ConfigFile, FileMode.Open, FileAccess.Read, FileShare.None);

        (await agent.Api.Put("/v1/agent/reload")).Expect(200);
        Assert.Equal(0, (await agent.Run("kv", "put", "config", $"@{agent.ConfigFile}")).Exit);
    }

    [Fact]
    public async Task Http_connection_accepts_latin1_headers_and_has_keepalives()
    {
        var address = IPEndPoint.Parse(shared.Agent.HttpAddress);
        using var client = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(address);
        await client.SendAsync(Encoding.Latin1.GetBytes("GET /v1/status/leader HTTP/1.1\r\nHost: a\r\nX-User: Ren\u00e9\r\n\r\n"));
        byte[] response = new byte[1000];
        int length = await client.ReceiveAsync(response).WaitAsync(Until.Deadline);

        Assert.StartsWith("HTTP/1.1 200", Encoding.Latin1.GetString(response, 0, length), StringComparison.Ordinal);
        // In the kernel's socket table, timer 02 is the keepalive timer.
        string ends = $"0100007F:{address.Port:X4} 0100007F:{((IPEndPoint)client.LocalEndPoint!).Port:X4} 01 00000000:00000000 02:";
        await Until.True(() => File.ReadAllText("/proc/net/tcp").Contains(ends, StringComparison.Ordinal), "the keepalive timer runs");
    }
}
