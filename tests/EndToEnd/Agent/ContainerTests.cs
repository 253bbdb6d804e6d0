using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The agent in a container. <c>.ci/images</c> tests the images' layout and volumes.</summary>
[Trait("Platform", "uses child processes")]
public sealed class ContainerTests
{
    /// <summary>Creates an orphan, and waits until not even its zombie exists.</summary>
    private const string AwaitReaping =
        "orphan=$(sleep 0.2 >/dev/null & echo $!); while [ -e /proc/$orphan ]; do sleep 0.1; done; echo reaped";

    /// <summary>Standard input is a terminal, as with <c>docker run -t</c>, because the runtime then tries to reap children too.</summary>
    private static readonly string[] s_asProcess1 =
        ["unshare", "--pid", "--mount-proc", "--kill-child", "sh", "-c", "exec \"$@\" <>/dev/ptmx", "sh"];

    [RootFact]
    public async Task Process_1_reaps_orphans_and_reports_the_exit_codes_of_checks()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Wrapper = s_asProcess1, Flags = ["-enable-script-checks"] });

        Assert.Equal("passing", await RunCheckAsync(agent, "waits", AwaitReaping));
        // This script has exited while its background job holds the output open.
        Assert.Equal("warning", await RunCheckAsync(agent, "exits", $"({AwaitReaping}) & exit 1"));
    }

    [RootFact]
    public async Task Checks_do_not_inherit_a_local_configuration_with_secrets()
    {
        const string Config = """{"enable_script_checks": true, "acl": {"tokens": {"agent": "secret"}}}""";
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Wrapper = s_asProcess1,
            Environment = { ["CONSUL_FAST_IMAGE"] = "standard", ["CONSUL_LOCAL_CONFIG"] = Config },
        });

        Assert.Equal("passing", await RunCheckAsync(agent, "inherits", "printenv CONSUL_FAST_IMAGE && ! printenv CONSUL_LOCAL_CONFIG"));
    }

    [RootFact]
    [Trait("LinuxOnly", "needs sigwaitinfo")]
    public async Task Process_1_forwards_signals_to_a_command_without_handlers()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        using Process launcher = Process.Start(
            s_asProcess1[0], [.. s_asProcess1[1..], ProgramFile.FullPath, "members", $"-http-addr={silent.LocalEndpoint}"]);
        try
        {
            using Socket request = await silent.AcceptSocketAsync().WaitAsync(Until.Deadline);
            string init = await File.ReadAllTextAsync($"/proc/{launcher.Id}/task/{launcher.Id}/children");

            Signal.Send(int.Parse(init, CultureInfo.InvariantCulture), Signal.Terminate);

            await launcher.WaitForExitAsync().WaitAsync(Until.Deadline);
            Assert.Equal(128 + Signal.Terminate, launcher.ExitCode);
        }
        finally
        {
            launcher.Kill();
        }
    }

    [RootFact]
    [Trait("LinuxOnly", "needs sigwaitinfo")]
    public async Task Lock_in_a_container_can_be_killed_from_within_as_by_its_watchdog()
    {
        using Agent agent = await Agent.StartAsync();

        CommandResult result = await RunAsProcess1Async("lock", $"-http-addr={agent.HttpAddress}", "job", "kill -KILL $PPID; sleep 600");

        Assert.Equal(128 + Signal.Kill, result.Exit);
    }

    [RootFact]
    public async Task Process_1_reports_the_exit_code_and_the_output_of_its_command()
    {
        CommandResult result = await RunAsProcess1Async("no such command");

        Assert.Equal(127, result.Exit);
        Assert.Contains("Unknown command: no such command", result.Error, StringComparison.Ordinal);
    }

    [RootFact]
    public async Task Snapshot_commands_work_with_a_read_only_temporary_directory()
    {
        using Agent agent = await Agent.StartAsync();
        DirectoryInfo volume = Directory.CreateDirectory($"/var/tmp/consul-fast-{Guid.NewGuid():N}");
        try
        {
            Assert.Equal("", await RunAsync("/tmp /dev/shm", "save", $"-http-addr={agent.HttpAddress}"));
            Assert.Equal("", await RunAsync("/tmp /dev/shm", "inspect"));
            Assert.Equal("", await RunAsync($"/tmp {volume}", "verify"));
            Assert.Contains(
                "read-only file system (/tmp/); set TMPDIR", await RunAsync($"/tmp /dev/shm {volume}", "verify"), StringComparison.Ordinal);
            Assert.Equal("a.snap", Assert.Single(volume.GetFileSystemInfos()).Name);
        }
        finally
        {
            volume.Delete(recursive: true);
        }

        async Task<string> RunAsync(string readOnly, params string[] words)
        {
            string script = $"for path in {readOnly}; do mount --bind -o ro $path $path; done; unset TMPDIR; exec \"$@\"";
            string[] command = ["--mount", "sh", "-ec", script, "sh", ProgramFile.FullPath, "snapshot", .. words, $"{volume}/a.snap"];
            return (await CommandResult.Create(command, program: "unshare")).Error;
        }
    }

    [Fact]
    public async Task Log_and_doctor_say_that_dev_mode_stores_nothing()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Server = false, Flags = ["-dev"] });

        await Until.True(() => agent.Output.Contains("dev mode: nothing is stored"), () => agent.Output.Text);
        CommandResult doctor = await agent.Run("doctor", "-only=disks");

        Assert.Equal(0, doctor.Exit);
        Assert.Matches("ADVISORY +disks: .* runs in dev mode and stores nothing", doctor.Out);
    }

    private static Task<CommandResult> RunAsProcess1Async(params string[] words) =>
        CommandResult.Create([.. s_asProcess1[1..], ProgramFile.FullPath, .. words], program: s_asProcess1[0]);

    /// <summary>Returns the first status of a script, which must print something.</summary>
    private static async Task<string?> RunCheckAsync(Agent agent, string name, string script)
    {
        await agent.Api.Put(
            "/v1/agent/check/register", $$"""{"Name": "{{name}}", "Args": ["sh", "-c", "{{script}}"], "Interval": "1s"}""");
        JsonElement check = default;
        await Until.True(async () =>
        {
            check = (await agent.Api.Get("/v1/agent/checks")).Json.GetProperty(name);
            return check.GetProperty("Output").GetString() is { Length: > 0 };
        });
        return check.GetProperty("Status").GetString();
    }
}
