using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Requests that wait for a slow disk occupy no thread pool thread.</summary>
public sealed class SlowDiskTests
{
    private const int Registrations = 80;

    [SyncFaultFact]
    public async Task A_backlog_of_registrations_stalls_neither_other_requests_nor_gossip()
    {
        var syncFaults = new SyncFaults();
        using Agent server = await Agent.StartAsync();
        using Agent client = await Agent.StartAsync(new AgentOptions
        {
            NodeName = "c1",
            Server = false,
            Flags = ["-node=c1", "-bind=127.0.0.1", "-client=127.0.0.1", "-data-dir=data", $"-retry-join={server.LanAddress}"],
            Environment = new(syncFaults.Environment) { ["DOTNET_PROCESSOR_COUNT"] = "1" },
        });
        (await client.Api.Put("/v1/kv/a", "1")).Expect(200);
        (await client.Api.Put("/v1/agent/check/register", """{"Name":"ttl","TTL":"1h"}""")).Expect(200);

        // Opens the connections in advance, so that the registrations arrive together.
        ulong index = (await client.Api.Get("/v1/kv/a")).Index;
        await Task.WhenAll(Enumerable.Range(0, Registrations + 1).Select(_ => client.Api.Get($"/v1/kv/a?index={index}&wait=2s")));

        // The backlog would last for minutes, so the requests below finish only if they do not wait for it.
        syncFaults.Delay(1000);
        Task<AgentResponse>[] backlog =
            [.. Enumerable.Range(0, Registrations).Select(i => client.Api.Put("/v1/agent/service/register", $$"""{"Name":"web-{{i}}"}"""))];
        await Task.WhenAny(backlog).WaitAsync(Until.Deadline);
        for (int i = 0; i < 10; i++)
        {
            Assert.Equal("1", (await client.Api.Get("/v1/kv/a?raw").WaitAsync(Until.Deadline)).Text);
            (await client.Api.Put("/v1/agent/check/pass/ttl").WaitAsync(Until.Deadline)).Expect(200);
        }

        Assert.InRange(backlog.Count(static request => request.IsCompleted), 1, Registrations / 2);
        string[] threads = [.. Directory.GetDirectories($"/proc/{client.ProcessId}/task")];
        Assert.InRange(threads.Length, 1, Registrations / 2);

        syncFaults.Delay(0);
        Assert.All(await Task.WhenAll(backlog), static response => response.Expect(200));
        Assert.DoesNotContain("EventMemberFailed", server.Output.Text, StringComparison.Ordinal);

        await client.KillAsync();
        await client.RestartAsync();
        Assert.Equal(Registrations, (await client.Api.Get("/v1/agent/services")).Json.EnumerateObject().Count());
    }
}
