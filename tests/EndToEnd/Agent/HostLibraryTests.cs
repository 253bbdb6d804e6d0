using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests the agent on a host that lacks a shared library.</summary>
public sealed class HostLibraryTests
{
    [Fact]
    public async Task Agent_without_libssl_fails_at_startup_and_names_the_package()
    {
        // The loader stops at the first file with the library's name, so empty files hide the host's libraries.
        string libraries = Leftovers.NewFolder("libraries");
        foreach (string name in (string[])["libssl.so", "libssl.so.3", "libssl.so.1.1"]) File.WriteAllText(Path.Combine(libraries, name), "");

        using Agent agent = Agent.Launch(new AgentOptions { Environment = { ["LD_LIBRARY_PATH"] = libraries } });

        Assert.Equal(1, await agent.WaitForExit());
        Assert.Contains("OpenSSL is not installed: cannot load libssl.so.3. Install the libssl3", agent.Output.Text, StringComparison.Ordinal);
        Assert.False(Directory.Exists(agent.DataDir));
    }
}
