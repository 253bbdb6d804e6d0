using Consul.Fast.Daemon.Cli;

namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class StatusLineTests
{
    [Fact]
    public async Task Progress_is_shown_only_on_a_terminal_and_then_erased()
    {
        using StringWriter terminal = new(), file = new();
        var work = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        int polls = 0;
        Task<int> unseen = CreateContext(file, isTerminal: false).ShowAsync(work.Task, static () => "Working");
        Task<int> seen = CreateContext(terminal, isTerminal: true).ShowAsync(work.Task, () =>
        {
            if (++polls == 2) work.SetResult(7);
            return "Working";
        });
        Assert.Equal((7, 7), (await seen.WaitAsync(TimeSpan.FromMinutes(1)), await unseen));
        Assert.Matches(@"^(\rWorking \(\d+s\)){2}\r {12,}\r$", terminal.ToString());
        Assert.Equal("", file.ToString());
    }

    private static CommandContext CreateContext(TextWriter error, bool isTerminal) => new()
    {
        Out = TextWriter.Null,
        RawOut = Stream.Null,
        In = Stream.Null,
        Error = error,
        Environment = static _ => null,
        IsErrorTerminal = isTerminal,
    };
}
