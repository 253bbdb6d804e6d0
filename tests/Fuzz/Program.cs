using System.Globalization;
using System.Runtime.InteropServices;
using Consul.Fast.Fuzz.Engine;
using Consul.Fast.Fuzz.Targets;
using Xunit.Runner.InProc.SystemConsole;

namespace Consul.Fast.Fuzz;

internal static class Program
{
    private const string Usage = """
        Usage: dotnet run -c Release --project tests/Fuzz -- COMMAND

          run [--minutes N] [--workers N] [--targets NAME,...]    fuzzes; by default all targets, for 10 minutes on all cores
          replay FILE...                                          runs saved inputs, each of which is in a folder named after its target
        """;

    public static async Task<int> Main(string[] args)
    {
        switch (args)
        {
            case ["run", .. var options] when ParseOptions(options) is { } run:
                return await RunAsync(run);
            case ["replay", _, ..]:
                (int exitCode, string output) = await Replay.RunInSandboxAsync(args[1..]);
                Console.Write(output);
                return exitCode;
            case [Worker.Command, var folder, var targets]:
                return Worker.Run(folder, targets.Split(','));
            case [Replay.Command, .. var files]:
                return Replay.Run(files);
            // The options of the test runner.
            case [['-' or '@', ..] and not ("-h" or "--help"), ..]:
                return await ConsoleRunner.Run(args);
            default:
                await Console.Error.WriteLineAsync($"{Usage}\n\nTargets: {string.Join(", ", TargetList.Names)}");
                return 2;
        }
    }

    private static async Task<int> RunAsync(RunOptions options)
    {
        using var stop = new CancellationTokenSource();
        using PosixSignalRegistration interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using PosixSignalRegistration terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        return await Supervisor.RunAsync(options, stop.Token);

        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }
    }

    /// <summary>Returns null if an option is invalid.</summary>
    private static RunOptions? ParseOptions(string[] words)
    {
        RunOptions? options = new(TimeSpan.FromMinutes(10), Environment.ProcessorCount, TargetList.Names);
        foreach (string[] option in words.Chunk(2))
        {
            options = option switch
            {
                ["--minutes", var text] when IsCount(text, out int minutes) => options with { Duration = TimeSpan.FromMinutes(minutes) },
                ["--workers", var text] when IsCount(text, out int workers) => options with { Workers = workers },
                ["--targets", var text] when text.Split(',').All(TargetList.Names.Contains) => options with { Targets = text.Split(',') },
                _ => null,
            };
            if (options is null) break;
        }

        return options;

        static bool IsCount(string text, out int count) => int.TryParse(text, CultureInfo.InvariantCulture, out count) && count > 0;
    }
}
