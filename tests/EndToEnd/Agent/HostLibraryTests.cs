using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests the binary on a host that lacks a shared library.</summary>
public sealed class HostLibraryTests
{
    private const string Message = "OpenSSL is not installed: cannot load libssl.so.3. Install the libssl3";

    [SharedLibraryFact]
    public async Task Agent_without_libssl_fails_at_startup_and_names_the_package()
    {
        using Agent agent = Agent.Launch(new AgentOptions { Environment = HideOpenSsl() });

        Assert.Equal(1, await agent.WaitForExit());
        Assert.Contains(Message, agent.Output.Text, StringComparison.Ordinal);
        Assert.False(Directory.Exists(agent.DataDir));
    }

    [SharedLibraryFact]
    public async Task Only_commands_that_need_libssl_fail_without_it()
    {
        using Agent agent = await Agent.StartAsync();
        Dictionary<string, string> environment = new(HideOpenSsl()) { ["CONSUL_HTTP_ADDR"] = agent.HttpAddress };
        string[] commands =
        [
            "keygen", "init -server=s1=127.0.0.1", "tls ca create", "snapshot save a.snap", "snapshot inspect a.snap",
            "members -ca-file=ca.pem", $"members -http-addr=https://{agent.HttpAddress}",
        ];
        foreach (string command in commands)
        {
            CommandResult result = await CommandResult.Create(command.Split(' '), environment, agent.Folder);
            Assert.True(result.Exit == 1 && result.Error.Contains(Message, StringComparison.Ordinal), $"{command}: {result}");
        }

        Assert.Equal(0, (await CommandResult.Create(["version"], environment)).Exit);
        Assert.Equal(0, (await CommandResult.Create(["kv", "put", "a", "1"], environment)).Exit);
    }

    private static Dictionary<string, string> HideOpenSsl()
    {
        // The loader stops at the first file with the library's name, so empty files hide the host's libraries.
        string folder = Leftovers.NewFolder("libraries");
        foreach (string name in (string[])["libssl.so", "libssl.so.3", "libssl.so.1.1"]) File.WriteAllText(Path.Combine(folder, name), "");
        return new() { ["LD_LIBRARY_PATH"] = folder };
    }
}
