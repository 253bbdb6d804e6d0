using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Debug;

/// <summary><c>consul debug</c>: captures an agent's diagnostics over a period of time.</summary>
internal sealed class DebugCommand : ClientCommand
{
    private const string Mark = "==> ";

    private readonly DebugTimes _times;
    private readonly Flag<List<string>> _capture;
    private readonly Flag<long> _interval;
    private readonly Flag<long> _duration;
    private readonly Flag<bool> _archive;
    private readonly Flag<string> _output;

    /// <param name="times">The timing limits, or null for the defaults.</param>
    public DebugCommand(DebugTimes? times = null)
        : base(ClientFlagSets.Client)
    {
        _times = times ?? DebugTimes.Default;
        _capture = Flags.Strings("capture", $"What to capture: {string.Join(", ", DebugTargets.All)}. All by default. May be repeated.");
        _interval = Flags.Duration("interval", "Interval between metrics and profile captures.", 30 * GoDuration.Second);
        _duration = Flags.Duration("duration", "Duration of the capture.", 2 * GoDuration.Minute);
        _archive = Flags.Bool("archive", "Create a compressed archive. If false, the files are left in a directory.", value: true);
        _output = Flags.String("output", $"Path of the output directory. The archive uses this path plus {DebugArchive.Extension}. "
            + "Defaults to consul-debug-TIMESTAMP.");
    }

    public override string Name => "debug";

    public override string Synopsis => "Collects an agent's logs, metrics and profiles";

    protected override string ConnectPrefix => Mark + base.ConnectPrefix;

    protected override string FlagErrorPrefix => Mark + "Error parsing flags: ";

    protected override string Usage => """
        Usage: consul-fast debug [options]

          Captures information about an agent, its host and its cluster over a period of
          time, and saves it to an archive. If interrupted, the command stops early and
          saves the data captured so far.

              $ consul-fast debug -duration=1m -capture=metrics -capture=logs

          If ACLs are enabled, the token requires operator:read and agent:read. Review
          the archive before sharing it: secrets in the configuration are redacted, but
          logs and names may contain sensitive information.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length > 0) return context.Fail(Mark + "debug: Too many arguments provided, expected 0");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        await using var interrupts = new Interrupts(context.Cancellation);
        string folder = Path.TrimEndingDirectorySeparator(
            _output.IsSet ? _output.Value : $"consul-debug-{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}");
        string[] targets = _capture.Value.Count > 0 ? [.. _capture.Value.Distinct()] : DebugTargets.All;
        (string version, string? error) = FindTimeError() is { } wrong
            ? ("", wrong) : await PrepareAsync(client, targets, folder, interrupts.Token);
        if (error is not null) return context.Fail($"{Mark}Capture validation failed: {error}");
        string result = _archive.Value ? folder + DebugArchive.Extension : folder;
        Announce(context.Out, version, result, targets);
        var collector = new DebugCollector(client, folder, text => context.Out.WriteLine(Mark + text), _times.Clock, interrupts.Token);
        await CollectAsync(context, collector, targets);
        if (await DebugSource.WriteAsync($"{folder}/index.json", Index(version, targets)) is { } broken)
            return context.Fail($"{Mark}Error creating index document: {broken}");
        try
        {
            if (_archive.Value) await DebugArchive.ReplaceFolderAsync(folder);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            return context.Fail($"Archive creation failed: {GoErrors.File("open", result, ex)}");
        }

        context.Out.WriteLine($"    Saved debug archive: {result}");
        return ExitCode.Success;
    }

    private string? FindTimeError()
    {
        TimeSpan duration = GoDuration.ToTimeSpan(_duration.Value);
        TimeSpan interval = GoDuration.ToTimeSpan(_interval.Value);
        if (duration < _times.ShortestDuration) return $"duration must be longer than {GoDuration.Format(_times.ShortestDuration)}";
        if (interval < _times.ShortestInterval) return $"interval must be longer than {GoDuration.Format(_times.ShortestInterval)}";
        return duration >= interval ? null
            : $"duration ({GoDuration.Format(duration)}) must be longer than interval ({GoDuration.Format(interval)})";
    }

    /// <summary>Validates the targets and creates the output directory. Returns the agent's version or an error.</summary>
    private static async Task<(string Version, string? Error)> PrepareAsync(
        ConsulClient client, string[] targets, string folder, CancellationToken cancellation)
    {
        Reply self;
        try
        {
            self = await client.GetAsync("/v1/agent/self", null, cancellation);
        }
        catch (OperationCanceledException)
        {
            return ("", "interrupted before the agent responded");
        }

        if (!self.TryRead(static agent => agent.Field("Config").Text("Version"), out string? version, out string error))
            return ("", $"error querying target agent: {error}. verify connectivity and agent address");
        if (version.Length == 0) return ("", "agent response did not contain version key");
        if (targets.FirstOrDefault(static target => !DebugTargets.All.Contains(target)) is { } unknown)
            return ("", $"target not found: {unknown}");
        if (Path.Exists(folder)) return ("", $"output directory already exists: {folder}");
        try
        {
            Directory.CreateDirectory(folder);
            return (version, null);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            return ("", $"could not create output directory: {GoErrors.File("mkdir", folder, ex)}");
        }
    }

    private void Announce(TextWriter output, string version, string result, string[] targets)
    {
        output.WriteLine(Mark + "Starting debugger and capturing static information...");
        output.WriteLine($"     Agent Version: '{version}'");
        output.WriteLine($"          Interval: '{GoDuration.Format(_interval.Value)}'");
        output.WriteLine($"          Duration: '{GoDuration.Format(_duration.Value)}'");
        output.WriteLine($"            Output: '{result}'");
        output.WriteLine($"           Capture: '{string.Join(", ", targets)}'");
    }

    private async Task CollectAsync(CommandContext context, DebugCollector collector, string[] targets)
    {
        IReadOnlyCollection<string> errors = await collector.CaptureStaticAsync(DebugTargets.Static(targets));
        if (errors.Count > 0) context.Error.WriteLine($"Static capture failed: {ErrorList.Format([.. errors])}");
        if (!targets.Any(static target => target is "metrics" or "logs" or "pprof")) return;
        TimeSpan duration = GoDuration.ToTimeSpan(_duration.Value) + _times.Grace;
        foreach (string error in await collector.CaptureDynamicAsync(targets, duration, GoDuration.ToTimeSpan(_interval.Value)))
        {
            context.Error.WriteLine($"{Mark}Error encountered during collection: {error}");
        }
    }

    private byte[] Index(string version, string[] targets) => DebugSource.Json(json =>
    {
        json.WriteStartObject();
        json.WriteNumber("Version", 1);
        json.WriteString("AgentVersion", version);
        json.WriteString("Interval", GoDuration.Format(_interval.Value));
        json.WriteString("Duration", GoDuration.Format(_duration.Value));
        json.WriteStartArray("Targets");
        foreach (string target in targets) json.WriteStringValue(target);
        json.WriteEndArray();
        json.WriteEndObject();
    });
}
