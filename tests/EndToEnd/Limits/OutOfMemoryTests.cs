using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Only the KV store has a size limit, so other data can fill a server's memory.</summary>
public sealed class OutOfMemoryTests
{
    [NativeFact]
    public async Task Server_warns_of_a_leak_and_exits_with_the_remedy()
    {
        Dictionary<string, string> environment = HeapLimit.Variables(48);
        using Agent server = await Agent.StartRegisteredAsync(new AgentOptions { Environment = environment });
        string session = $$"""{"Name":"{{new string('n', 30_000)}}"}""";
        int created = 0;
        while (created < 560) await CreateAsync();

        // Only a full GC measures the live heap, and the garbage of these writes causes one.
        await Until.True(
            async () => (await server.Api.Put("/v1/kv/a", new byte[100_000 + (created++ % 2)])).Status == 200
                && server.Output.Contains("memory is nearly full"),
            () => $"the warning in:\n{server.Output.Text}");
        Assert.Matches("limit=48MiB largest_tables=\"560 sessions", server.Output.Text);
        await Assert.ThrowsAsync<HttpRequestException>(async () =>
        {
            while (created < 100_000) await CreateAsync();
        });

        Assert.Equal(1, await server.WaitForExit());
        Assert.Contains("ran out of memory: its memory limit is 48 MiB. Start it with more", server.Output.Text, StringComparison.Ordinal);
        foreach ((string name, string value) in HeapLimit.Variables(400)) environment[name] = value;
        await server.RestartAsync();
        Assert.InRange((await server.Api.Get("/v1/session/list")).Expect(200).Json.GetArrayLength(), 560, created);

        async Task CreateAsync()
        {
            await server.Api.Put("/v1/session/create", session);
            created++;
        }
    }
}
