using System.Diagnostics;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Runs <c>connect envoy</c> with a script in place of Envoy.</summary>
[Trait("Platform", "uses child processes")]
public sealed class EnvoyLaunchTests(SharedAgent shared) : IClassFixture<SharedAgent>
{
    private const string Token = "6f1c0e52-token";

    /// <summary>Prints its arguments, the type of its configuration file and that file's content, and exits with 7.</summary>
    private const string FakeEnvoy = """
        #!/bin/sh
        [ "$1" = --version ] && printf '\nenvoy  version: 7c2e5a1/1.36.2-dev/Clean/RELEASE/BoringSSL\n\n' && exit
        [ "$TZ" = CST-8 ] || echo "TZ was changed to $TZ" >&2
        echo "$@"
        readlink "$2"
        cat "$2"
        exit 7
        """;

    [Theory]
    [Trait("LinuxOnly", "needs exec and memfd_create")]
    [InlineData("-l debug", "--disable-hot-restart --drain-strategy immediate -l debug")]
    [InlineData("--drain-time-s 30", "--disable-hot-restart --drain-strategy immediate --drain-time-s 30")]
    [InlineData("--drain-time-s 30 --disable-hot-restart", "--drain-strategy immediate --drain-time-s 30 --disable-hot-restart")]
    [InlineData("--restart-epoch=1 --drain-strategy gradual", "--restart-epoch=1 --drain-strategy gradual")]
    public async Task Envoy_replaces_the_process_and_reads_the_bootstrap_from_memory(string options, string expected)
    {
        string folder = Directory.CreateDirectory(Path.Combine(shared.Agent.Folder, "bin")).FullName, envoy = Path.Combine(folder, "envoy");
        // Another process writes the script: a file cannot be executed while a concurrent fork holds it open for writing.
        await File.WriteAllTextAsync(envoy + ".txt", FakeEnvoy);
        using (var install = Process.Start("install", [envoy + ".txt", envoy])) await install.WaitForExitAsync();

        CommandResult run = await RunAsync($"{folder}:/usr/bin:/bin", ["--", .. options.Split(' ')]);
        Assert.Equal((7, ""), (run.Exit, run.Error));
        string[] lines = run.Out.Split('\n', 4);
        Assert.Equal("Registered service: edge", lines[0]);
        Assert.Matches($@"^--config-path /dev/fd/\d+ {expected}$", lines[1]);
        Assert.StartsWith("/memfd:", lines[2], StringComparison.Ordinal);
        var bootstrap = JsonElement.Parse(lines[3]);
        Assert.Equal("edge", bootstrap.GetProperty("node").GetProperty("id").GetString());
        Assert.Equal("1.36.2", bootstrap.GetProperty("node").GetProperty("metadata").GetProperty("envoy_version").GetString());
        Assert.True(bootstrap.TryGetProperty("overload_manager", out _));
        Assert.Contains(Token, lines[3], StringComparison.Ordinal);

        JsonElement service = (await shared.Agent.Api.Get("/v1/agent/service/edge")).Expect(200).Json;
        Assert.Equal("mesh-gateway", service.GetProperty("Kind").GetString());
        Assert.Equal(
            """{"envoy_gateway_bind_addresses":{"lan":{"Address":"127.0.0.1","Port":8443}},"envoy_gateway_no_default_bind":true}""",
            service.GetProperty("Proxy").GetProperty("Config").GetRawText());
    }

    [Theory]
    [InlineData("", "^Couldn't find envoy binary: exec: \"envoy\": executable file not found in \\$PATH\n$")]
    [InlineData("/none/envoy", "^Failed to exec envoy: (fork/exec )?/none/envoy: no such file or directory\n$")]
    public async Task Missing_binary_is_reported(string binary, string error)
    {
        CommandResult run = await RunAsync("/none", ["-envoy-binary", binary]);
        Assert.Equal(1, run.Exit);
        Assert.Matches(error, run.Error);
    }

    [Theory]
    [InlineData("-envoy-ready-bind-address=x -envoy-ready-bind-port=80", 1, "must be an IP address")]
    [InlineData("-envoy-ready-bind-address=::1 -envoy-ready-bind-port=99999", 1, "must be between 1 and 65535")]
    [InlineData("-envoy-version=v1.30.0", 0, "Warning: -envoy-version is not a number")]
    public async Task Invalid_flag_is_named(string flags, int exit, string message)
    {
        CommandResult run = await RunAsync("/none", ["-bootstrap", .. flags.Split(' ')]);
        Assert.Equal(exit, run.Exit);
        Assert.Contains(message, run.Error, StringComparison.Ordinal);
    }

    private Task<CommandResult> RunAsync(string path, string[] arguments) => CommandResult.Create(
        [
            "connect", "envoy", "-gateway=mesh", "-register", "-service=edge", $"-address=127.0.0.1:{Loopback.ClosedPort().Port}",
            "-bind-address=lan=127.0.0.1", "-grpc-addr=http://127.0.0.1:8502", $"-token={Token}", .. arguments,
        ],
        new() { ["CONSUL_HTTP_ADDR"] = shared.Agent.HttpAddress, ["PATH"] = path, ["TZ"] = "CST-8" });
}
