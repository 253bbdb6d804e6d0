using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Only the KV store has a size limit, so other data can fill a server's memory.</summary>
public sealed class OutOfMemoryTests
{
    /// <summary>Each name takes 60 kB, so together they fill three quarters of the first limit, and exceed the second.</summary>
    private const int Sessions = 2400, HeapMiB = 192, SmallHeapMiB = 96;

    [NativeFact]
    public async Task Limit_with_a_unit_gets_a_warning()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Environment = new() { ["DOTNET_GCHeapHardLimit"] = "256MiB" } });
        await Until.True(() => agent.Output.Contains("DOTNET_GCHeapHardLimit must be a hexadecimal number"), "the warning");
    }

    [Fact]
    public async Task Server_warns_of_a_leak_and_exits_with_the_remedy()
    {
        Dictionary<string, string> environment = HeapLimit.Variables(HeapMiB);
        using Agent server = await Agent.StartRegisteredAsync(new AgentOptions { Environment = environment });
        string session = $$"""{"Name":"{{new string('n', 30_000)}}"}""";
        List<string?> ids = [];
        while (ids.Count < Sessions) ids.Add((await server.Api.Put("/v1/session/create", session)).Expect(200).Json.GetProperty("ID").GetString());

        // Only a full GC measures the live heap. The agent starts one within a minute and a quarter, and usually within 30 s.
        await Until.True(
            () => server.Output.Contains("memory is nearly full"), () => $"the warning in:\n{server.Output.Text}", 4 * Until.Deadline);
        Assert.Matches($"limit_mib={HeapMiB} largest_tables=\"[0-9]{{3,}} sessions", server.Output.Text);

        await server.KillAsync();
        SetLimit(SmallHeapMiB);
        server.Start();
        Assert.Equal(1, await server.WaitForExit());
        Assert.Contains($"ran out of memory: its memory limit is {SmallHeapMiB} MiB. Start it", server.Output.Text, StringComparison.Ordinal);

        SetLimit(2 * HeapMiB);
        await server.RestartAsync();
        foreach (string? id in ids) Assert.Equal(1, (await server.Api.Get($"/v1/session/info/{id}")).Expect(200).Json.GetArrayLength());

        void SetLimit(int mebibytes)
        {
            foreach ((string name, string value) in HeapLimit.Variables(mebibytes)) environment[name] = value;
        }
    }
}
