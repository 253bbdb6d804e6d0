using System.Buffers.Binary;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The binary verifies certificates alike in every zone. All dates are nearer to the present than the zones' offsets.</summary>
[Trait("Platform", "uses child processes")]
public sealed class TimeZoneTests : IDisposable
{
    private const string OutsideValidity = "x509: certificate has expired or is not yet valid";

    private readonly TestCa _ca = new();
    private readonly int _port = Ports.Free();

    private string Url => $"https://127.0.0.1:{_port}";

    public void Dispose() => _ca.Dispose();

    [Theory]
    [InlineData("CST-8", -12, -4, "expired at")]
    [InlineData("PST+8", 4, 12, "is not valid before")]
    public async Task Agents_and_commands_accept_only_current_certificates(string zone, int fromHours, int toHours, string problem)
    {
        using TlsFiles valid = Issue(-1, 1), invalid = Issue(fromHours, toHours);
        using Agent server = await StartServerAsync(valid, zone, verifiesClients: true);
        using Agent client = await Agent.StartAsync(CreateOptions(valid, zone, verifiesClients: true) with
        {
            Server = false,
            NodeName = "c1",
            Flags = [$"-data-dir={Leftovers.NewFolder("client")}", "-bind=127.0.0.1", $"-retry-join={server.LanAddress}"],
        });
        await Until.True(async () => (await client.Api.Put("/v1/kv/a", "1")).Status == 200, "an RPC over TLS");
        Assert.Equal("1\n", (await ReadKeyAsync(valid, zone)).Out);
        Assert.Contains($"{invalid.Settings().CertFile} {problem}", (await ReadKeyAsync(invalid, zone)).Error);
        await Until.True(() => server.Output.Contains(OutsideValidity), "the reason in the log");
    }

    [Theory]
    [InlineData("CST-8", -12, -4)]
    [InlineData("PST+8", 4, 12)]
    public async Task Checks_and_commands_reject_a_server_whose_certificate_is_not_current(string zone, int fromHours, int toHours)
    {
        using TlsFiles invalid = Issue(fromHours, toHours);
        using Agent server = await StartServerAsync(invalid, zone, verifiesClients: false);
        Assert.Contains(OutsideValidity, (await ReadKeyAsync(invalid, zone)).Error);
        Assert.Contains(OutsideValidity, await RunHttpsCheckAsync(server));
    }

    [Theory]
    [InlineData(8, -8, "+0800 [INFO]")]
    [InlineData(-8, 8, "-0800 [INFO]")]
    public async Task Changed_zone_affects_neither_certificates_nor_the_log(int firstHours, int laterHours, string logged)
    {
        using TlsFiles valid = Issue(-1, 1);
        using Agent server = await StartServerAsync(valid, "UTC", verifiesClients: false);
        string zone = valid.Path("localtime");
        WriteZone(zone, firstHours);
        using Agent agent = await Agent.StartAsync(
            new() { Environment = { ["TZ"] = $":{zone}", ["SSL_CERT_FILE"] = valid.Settings().CaFile } });
        // .NET has read the file for the first log line, and libc would read it for the first chain.
        WriteZone(zone, laterHours);
        Assert.Contains("200 OK", await RunHttpsCheckAsync(agent));
        Assert.True(agent.Output.Contains(logged), "the log lacks the host's zone");
    }

    [Theory]
    [InlineData("TZ=CST-8", "CST-8")]
    [InlineData("TZ=", "")]
    [InlineData("--unset=TZ", "unset")]
    public async Task Scripts_inherit_the_variable_unchanged(string setting, string expected)
    {
        using Agent agent = await Agent.StartAsync(new() { Wrapper = ["env", setting], Flags = ["-enable-script-checks"] });
        Assert.Equal($"{expected}\n", await RunCheckAsync(agent, new() { ["Args"] = new JsonArray("/bin/sh", "-c", "echo ${TZ-unset}") }));
    }

    /// <summary>Writes a TZif file of version 1 with one fixed offset, so that the test needs no tzdata.</summary>
    private static void WriteZone(string path, int hours)
    {
        byte[] offset = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(offset, hours * 3600);
        byte[] header = [.. "TZif"u8, .. new byte[28], 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 4], transition = new byte[5];
        File.WriteAllBytes(path, [.. header, .. transition, .. offset, 0, 0, .. "ZON\0"u8]);
    }

    private static async Task<string> RunCheckAsync(Agent agent, JsonObject check)
    {
        (check["Name"], check["Interval"]) = ("c", "1s");
        (await agent.Api.Put("/v1/agent/check/register", check.ToJsonString())).Expect(200);
        await Until.True(async () => (await ReadOutputAsync()).Length > 0, "the check's output");
        return await ReadOutputAsync();

        async Task<string> ReadOutputAsync() =>
            (await agent.Api.Get("/v1/agent/checks")).Json.GetProperty("c").GetProperty("Output").GetString()!;
    }

    private static AgentOptions CreateOptions(TlsFiles files, string zone, bool verifiesClients) => new()
    {
        Environment = { ["TZ"] = zone, ["SSL_CERT_FILE"] = files.Settings().CaFile },
        Config = new JsonObject
        {
            ["verify_incoming"] = verifiesClients,
            ["verify_outgoing"] = true,
            ["ca_file"] = files.Settings().CaFile,
            ["cert_file"] = files.Settings().CertFile,
            ["key_file"] = files.Settings().KeyFile,
        }.ToJsonString(),
    };

    private Task<Agent> StartServerAsync(TlsFiles files, string zone, bool verifiesClients) =>
        Agent.StartAsync(CreateOptions(files, zone, verifiesClients) with { Flags = [$"-https-port={_port}"] });

    private Task<string> RunHttpsCheckAsync(Agent agent) =>
        RunCheckAsync(agent, new() { ["HTTP"] = $"{Url}/v1/status/leader", ["TLSServerName"] = "localhost" });

    private Task<CommandResult> ReadKeyAsync(TlsFiles files, string zone) => CommandResult.Create(
        [
            "kv", "get", $"-http-addr={Url}", "-tls-server-name=localhost", $"-ca-file={files.Settings().CaFile}",
            $"-client-cert={files.Settings().CertFile}", $"-client-key={files.Settings().KeyFile}", "a",
        ],
        new() { ["TZ"] = zone });

    private TlsFiles Issue(int fromHours, int toHours)
    {
        using X509Certificate2 certificate =
            _ca.Issue("agent", ["server.dc1.consul", "localhost"], fromDays: fromHours / 24.0, toDays: toHours / 24.0);
        return TlsFiles.With(_ca, certificate);
    }
}
