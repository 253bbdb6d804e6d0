using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>The overview shows the findings of <c>doctor</c> on certificates, backups, federation and performance.</summary>
[Collection(StageCollection.Name)]
public sealed class FindingTests(Stage stage)
{
    [BrowserFact]
    public async Task Overview_shows_a_missing_datacenter_a_failing_backup_and_an_expiring_CA()
    {
        string folder = Leftovers.NewFolder("findings"), backups = Path.Combine(folder, "backups");
        foreach (string command in (string[])["tls ca create -days=80", "tls cert create -server -days=60"])
            Assert.Equal(0, (await CommandResult.Create(command.Split(' '), folder: folder)).Exit);
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            NodeName = "server-1",
            Config = $$"""
                {"ui_config":{"enabled":true},"primary_datacenter":"main","snapshot_schedule":{"path":"{{backups}}","interval":"1s"},
                 "ca_file":"{{folder}}/consul-agent-ca.pem","cert_file":"{{folder}}/dc1-server-consul-0.pem",
                 "key_file":"{{folder}}/dc1-server-consul-0-key.pem"}
                """,
        });
        // Snapshots fail while a directory has the name of their temporary file.
        await Until.True(() => TryCreateDirectory(Path.Combine(backups, ".server-1-next.snap.part")));
        await Until.True(
            async () => (await agent.Api.Get("/v1/internal/ui/findings")).Text is var text
                && text.Contains("snapshots are failing", StringComparison.Ordinal) && text.Contains("the CA of", StringComparison.Ordinal),
            "the findings");
        await Until.True(async () => (await agent.Api.Get("/v1/operator/autopilot/health")).Status == 200, "autopilot to report healthy");

        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        await tab.GoAsync($"http://{agent.HttpAddress}/ui/");
        await tab.Sees("A federated datacenter is unavailable");
        Assert.Collection(
            await tab.Texts(".problems li"),
            static row => Assert.StartsWith("Federation The primary datacenter main is unreachable", row, StringComparison.Ordinal),
            static row => Assert.StartsWith("Backups Scheduled snapshots are failing on server-1", row, StringComparison.Ordinal),
            static row => Assert.Matches("^Certificates The CA of server-1 expires at .* consul-fast init rotate-ca$", row));
    }

    [BrowserFact]
    public async Task Overview_shows_a_bottleneck()
    {
        var finding = new { Area = "performance", Severity = "warning", Message = "syncs take 2.0 s on all servers", Remedy = "" };
        string report = JsonSerializer.Serialize(new { Findings = Enumerable.Repeat(finding, 1) });
        using Proxy proxy = stage.NewProxy();
        proxy.Handler = request => request.Url!.Segments[^1] == "findings" ? new FakeResponse(200, report) : null;
        await using Tab tab = await stage.OpenAsync("", proxy);
        await tab.Sees("Syncs take 2.0 s on all servers.");
        Assert.Contains("Performance Syncs take 2.0 s on all servers.", await tab.Texts(".problems li"));
    }

    [BrowserFact]
    public async Task Many_findings_are_cut_short_and_shown_as_text()
    {
        var finding = new { Area = "certificates", Severity = "critical", Message = $"of {Stage.Markup}", Remedy = Stage.Markup };
        string report = JsonSerializer.Serialize(new { Findings = Enumerable.Repeat(finding, 40) });
        using Proxy proxy = stage.NewProxy();
        proxy.Handler = request => request.Url!.Segments[^1] == "findings" ? new FakeResponse(200, report) : null;
        await using Tab tab = await stage.OpenAsync("", proxy);
        await tab.Sees("35 more findings");
        Assert.Equal($"Certificates Of {Stage.Markup}. {Stage.Markup}", (await tab.Texts(".problems li"))[0]);
        Assert.Equal(6, (await tab.Texts(".problems .command")).Length);
    }

    /// <summary>Returns false while a file has the directory's name.</summary>
    private static bool TryCreateDirectory(string path)
    {
        try
        {
            return Directory.CreateDirectory(path).Exists;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
