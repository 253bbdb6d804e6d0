using System.Formats.Tar;
using System.IO.Compression;
using Consul.Fast.Daemon.Cli.Debug;

namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class DebugCommandTests : IDisposable
{
    private static readonly DebugTimes Quick = new(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(50));

    private readonly FakeTimeProvider _time = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("debug").FullName;
    private readonly StubAgent _agent = new StubAgent { Otherwise = (404, "not here") }
        .Respond("GET /v1/agent/self", """{"Member":{"Name":"n"},"Config":{"Version":"1.10.12","Revision":"r"}}""")
        .Respond("GET /v1/agent/host", """{"Host":{"uptime":1,"hostname":"h"},"CollectionTime":1798111378602177500}""")
        .Respond("GET /v1/agent/members?wan=1", """[{"Name":"n","Addr":"127.0.0.1"}]""")
        .Respond("GET /v1/agent/metrics", """{"Timestamp":"t","Gauges":[]}""")
        .Respond("GET /v1/agent/monitor?loglevel=DEBUG", "one\ntwo\n");

    public void Dispose()
    {
        _agent.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Archive_contains_all_captures_and_each_failed_capture_is_reported_once()
    {
        Task<CliRun> running = Run("-duration=3s", "-interval=1s", "-output=" + Output);
        await Until.True(
            () => new DirectoryInfo(_folder).EnumerateFiles("consul.log", SearchOption.AllDirectories).Any(static log => log.Length > 0));
        _time.Advance(TimeSpan.FromSeconds(3) + Quick.Grace);
        CliRun run = await running.WaitAsync(Until.Deadline);
        Assert.Equal(0, run.Exit);
        Assert.Contains("==> Capture successful ", run.Out, StringComparison.Ordinal);
        Assert.EndsWith($"    Saved debug archive: {Output}.tar.gz\n", run.Out, StringComparison.Ordinal);
        string[] rejection = ["heap profile", "goroutine profile", "cpu profile", "trace"];
        IEnumerable<string> errors = rejection.Select(static what =>
            $"==> Error encountered during collection: failed to collect {what}: Unexpected response code: 404 (not here)");
        Assert.Equal(errors.Order(), run.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order());
        Assert.Equal([Output + ".tar.gz"], Directory.GetFileSystemEntries(_folder));
        SortedDictionary<string, string> files = await ReadArchiveAsync();
        Assert.Equal("{\n\t\"CollectionTime\": 1798111378602177500,\n\t\"Host\": {\n\t\t\"hostname\": \"h\",\n\t\t\"uptime\": 1\n\t}\n}",
            files["out/host.json"]);
        Assert.Equal("[\n\t{\n\t\t\"Name\": \"n\",\n\t\t\"Addr\": \"127.0.0.1\"\n\t}\n]", files["out/cluster.json"]);
        string first = files.Keys.First(static name => name.EndsWith("/consul.log", StringComparison.Ordinal))[..^"/consul.log".Length];
        Assert.Equal("one\ntwo\n", files[first + "/consul.log"]);
        Assert.Equal("{\n\t\"Timestamp\": \"t\",\n\t\"Gauges\": []\n}", files[first + "/metrics.json"]);
        Assert.DoesNotContain(files.Keys, static name => name.EndsWith(".prof", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Selected_captures_stay_in_the_directory_without_archive()
    {
        CliRun run = await Run("-capture=agent", "-archive=false", "-output=" + Output);
        Assert.Equal((0, ""), (run.Exit, run.Error));
        Assert.Equal(["agent.json", "index.json"], Directory.GetFileSystemEntries(Output).Select(Path.GetFileName).Order());
        Assert.Equal(
            "{\n\t\"Version\": 1,\n\t\"AgentVersion\": \"1.10.12\",\n\t\"Interval\": \"30s\",\n\t\"Duration\": \"2m0s\",\n"
            + "\t\"Targets\": [\n\t\t\"agent\"\n\t]\n}",
            await File.ReadAllTextAsync(Output + "/index.json"));
    }

    [Theory]
    [InlineData("Capture validation failed: duration must be longer than 10s", "-duration=5s")]
    [InlineData("Capture validation failed: interval must be longer than 5s", "-interval=1s")]
    [InlineData("Capture validation failed: duration (10s) must be longer than interval (30s)", "-duration=10s")]
    [InlineData("Capture validation failed: target not found: zz", "-capture=zz")]
    [InlineData("Capture validation failed: output directory already exists: /", "-output=/")]
    [InlineData("debug: Too many arguments provided, expected 0", "word")]
    public async Task Invalid_arguments_are_rejected_before_capturing(string error, string argument)
    {
        CliRun run = await _agent.Run("debug", argument);
        Assert.Equal(new CliRun(1, "", $"==> {error}\n"), run);
    }

    private string Output => _folder + "/out";

    private Task<CliRun> Run(params string[] flags) => CliRun.Create(
        ["debug", .. flags], new() { ["CONSUL_HTTP_ADDR"] = _agent.Address }, commands: [new DebugCommand(Quick with { Clock = _time })]);

    private async Task<SortedDictionary<string, string>> ReadArchiveAsync()
    {
        var files = new SortedDictionary<string, string>(StringComparer.Ordinal);
        await using var packed = new GZipStream(File.OpenRead(Output + ".tar.gz"), CompressionMode.Decompress);
        await using var tar = new TarReader(packed);
        while (await tar.GetNextEntryAsync(copyData: true) is { } entry)
        {
            files[entry.Name] = entry.DataStream is { } data ? await new StreamReader(data).ReadToEndAsync() : "";
        }

        return files;
    }
}
