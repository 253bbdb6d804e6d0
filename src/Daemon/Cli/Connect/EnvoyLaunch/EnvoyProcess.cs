using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Connect.EnvoyLaunch;

/// <summary>Runs Envoy in place of this process. The bootstrap contains the ACL token, so no other user may read it.</summary>
internal static class EnvoyProcess
{
    private static readonly string[] s_hotRestartOptions =
        ["--restart-epoch", "--hot-restart-version", "--parent-shutdown-time-s", "--disable-hot-restart"];

    private static readonly TimeSpan s_versionTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns null if the binary does not report a version. If it cannot be started, <see cref="ExecAsync"/> says why.</summary>
    public static async Task<string?> ReadVersionAsync(string binary)
    {
        var launch = new ProcessLaunch([binary, "--version"]) { Output = ProcessOutputMode.Merged };
        using SpawnedProcess? process = CurrentPlatform.Processes.Start(launch, out _);
        if (process is null) return null;
        using var timeout = new CancellationTokenSource(s_versionTimeout);
        await using CancellationTokenRegistration kill = timeout.Token.Register(() => process.Kill());
        (string output, _) = await process.ReadToEndAsync();

        // The output is "envoy  version: COMMIT/1.36.2/Clean/RELEASE/BoringSSL". The number may have a suffix, such as "-dev".
        return output.Split("version: ") is [_, string build] && build.Split('/', '-') is [_, string number, ..]
            && Version.TryParse(number, out _) ? number : null;
    }

    /// <summary>Returns Envoy's exit code, on a platform where it runs as a child.</summary>
    /// <param name="binary">A path, or a name to search in <c>PATH</c>.</param>
    /// <exception cref="CommandException">Envoy cannot be started.</exception>
    public static async Task<int> ExecAsync(string binary, string[] options, byte[] bootstrap)
    {
        // Hot restart uses a fixed shared memory name, which prevents a second Envoy on the same host.
        string[] hotRestart = HasAny(s_hotRestartOptions) ? [] : ["--disable-hot-restart"];
        // An open HTTP connection keeps the intentions that accepted it. Envoy's default strategy would close it only minutes later.
        string[] drain = HasAny("--drain-strategy") ? [] : ["--drain-strategy", "immediate"];
        string[] arguments = [.. hotRestart, .. drain, .. options];
        try
        {
            return await CurrentPlatform.Processes.ExecAsync(path => [binary, "--config-path", path, .. arguments], bootstrap);
        }
        catch (IOException ex)
        {
            throw new CommandException(ex is FileNotFoundException && !binary.Contains('/', StringComparison.Ordinal)
                ? $"Couldn't find envoy binary: exec: \"{binary}\": executable file not found in $PATH"
                : $"Failed to exec envoy: {ex.Message}");
        }

        bool HasAny(params string[] names) => options.Any(option => names.Contains(option.Split('=', ' ')[0]));
    }
}
