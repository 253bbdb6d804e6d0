using System.Text;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Platform.Linux;
using Consul.Fast.Net.Platform.Portable;

namespace Consul.Fast.Net.Tests.Platform;

public sealed class LinuxProcessTests() : SpawnedProcessTests(new LinuxProcessCalls())
{
    [Theory]
    [InlineData("kill -9 $$", "signal: killed")]
    [InlineData("kill -34 $$", "signal: signal 34")]
    public async Task Fatal_signal_is_reported(string script, string text)
    {
        using SpawnedProcess process = Start(Shell(script));
        ProcessEnd end = await process.ReapAsync();
        Assert.Equal((-1, text), (end.Code, end.ToString()));
    }
}

public sealed class PortableProcessTests() : SpawnedProcessTests(new PortableProcessCalls())
{
    [Fact]
    public async Task Exec_hands_over_a_file_and_removes_it()
    {
        string file = "";
        int code = await new PortableProcessCalls().ExecAsync(path => PlatformShell.Command($"exit $(cat '{file = path}')"), [.. "7"u8]);
        Assert.Equal(7, code);
        Assert.False(Directory.Exists(Path.GetDirectoryName(file)));
    }
}

/// <summary>The behavior that both platforms share.</summary>
public abstract class SpawnedProcessTests(IProcessCalls calls)
{
    [Fact]
    public async Task Exit_code_is_reported()
    {
        using SpawnedProcess process = Start(Shell("cat; exit 3"));
        ProcessEnd end = await process.ReapAsync();
        Assert.Equal((3, "exit status 3"), (end.Code, end.ToString()));
        Assert.Null(process.Kill());
    }

    [Fact]
    public async Task Input_and_variables_reach_the_process()
    {
        using SpawnedProcess process = Start(Shell("cat; echo $GREETING >&2") with
        {
            Input = Encoding.ASCII.GetBytes(new string('x', 300_000)),
            Output = ProcessOutputMode.Separate,
            Variables = new Dictionary<string, string> { ["GREETING"] = "hello" },
        });
        Assert.Equal(new string('x', 300_000), await ReadAsync(process.Output));
        Assert.Equal("hello\n", await ReadAsync(process.Errors));
        Assert.Equal(0, (await process.ReapAsync()).Code);
    }

    [Fact]
    public async Task Merged_output_has_both_streams()
    {
        using SpawnedProcess process = Start(Shell("echo a; echo b >&2") with { Output = ProcessOutputMode.Merged });
        Assert.Equal(["", "a", "b"], (await ReadAsync(process.Output)).Split('\n').Order());
        Assert.Equal(0, (await process.ReapAsync()).Code);
    }

    [Fact]
    public async Task Kill_ends_the_output_that_a_descendant_holds_open()
    {
        using SpawnedProcess process = Start(Shell("sleep 600 & echo; wait") with { Output = ProcessOutputMode.Merged });
        await process.Output.ReadExactlyAsync(new byte[1]);
        Assert.Null(process.Kill());
        Assert.Equal("", await ReadAsync(process.Output));
        Assert.Equal("signal: killed", (await process.ReapAsync()).ToString());
    }

    [Theory]
    [InlineData("", "exec: no command")]
    [InlineData("no-such-program", "exec: \"no-such-program\": executable file not found in $PATH")]
    [InlineData("/no/such/program", "fork/exec /no/such/program: no such file or directory")]
    [InlineData("/etc/passwd", "fork/exec /etc/passwd: permission denied")]
    public void Program_that_cannot_start_is_an_error(string program, string expected)
    {
        Assert.Null(calls.Start(new ProcessLaunch([program]), out string error));
        Assert.Equal(expected, error);
    }

    protected static ProcessLaunch Shell(string script) => new(PlatformShell.Command(script));

    protected SpawnedProcess Start(ProcessLaunch launch) => calls.Start(launch, out string error) ?? throw new IOException(error);

    private static async Task<string> ReadAsync(Stream stream)
    {
        using var reader = new StreamReader(stream, leaveOpen: true);
        return await reader.ReadToEndAsync();
    }
}
