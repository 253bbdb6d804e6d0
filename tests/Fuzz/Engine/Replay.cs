using System.Diagnostics;
using Consul.Fast.Fuzz.Instrumentation;
using Consul.Fast.Fuzz.Targets;

namespace Consul.Fast.Fuzz.Engine;

/// <summary>Runs saved inputs on a guarded copy without probes. The name of an input's folder selects the target.</summary>
internal static class Replay
{
    public const string Command = "replay-worker";

    /// <summary>Returns an exit code, which is 0 if no input has a finding, and a description of the findings.</summary>
    public static async Task<(int ExitCode, string Output)> RunInSandboxAsync(IEnumerable<string> files)
    {
        string folder = Workspace.Folder(Workspace.Root, $"replay-{Environment.ProcessId}");
        try
        {
            string copy = Path.Combine(folder, "build");
            ProgramCopy.CreateGuarded(copy);
            using Process process = Sandbox.Start(copy, Workspace.Folder(folder, "tmp"), [Command, .. files]);
            string output = await process.StandardError.ReadToEndAsync();
            await process.WaitForExitAsync();
            return (process.ExitCode, output);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    public static int Run(string[] files)
    {
        Sandbox.Enter();
        Executor.WatchExceptions();
        int failures = 0;
        foreach (FileInfo file in files.Select(static path => new FileInfo(path)))
        {
            Console.Error.WriteLine(file.FullName);
            FuzzTarget target = TargetList.Find(file.Directory!.Name);
            byte[] input = File.ReadAllBytes(file.FullName);
            target.Prepare();
            foreach (Finding finding in Executor.Run(target, input))
            {
                if (finding.IsSlow && !Executor.Reproduces(target, input, finding)) continue;
                Console.Error.WriteLine($"{finding.Title}\n{finding.Details}\n");
                failures++;
            }

            target.Reset();
        }

        return failures == 0 ? 0 : 1;
    }
}
