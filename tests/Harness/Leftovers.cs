using System.Diagnostics;
using System.Globalization;
using Consul.Fast.Tests.Harness;

[assembly: AssemblyFixture(typeof(EndOfRun))]

namespace Consul.Fast.Tests.Harness;

/// <summary>Removes the run's directory after its last test. That can take longer than xunit allows a process to exit.</summary>
public sealed class EndOfRun : IDisposable
{
    public void Dispose() => Leftovers.SweepOwn();
}

/// <summary>
/// Manages this test run's temporary directory, and cleans up after killed runs: their directories and their processes, which are
/// identified by PID and by the directory in their command line.
/// </summary>
internal static class Leftovers
{
    private const string Prefix = "consul-fast-tests-";
    private const string ProcessFile = "pid";
    private static readonly Lazy<string> s_root = new(Create);
    private static int s_next;

    /// <summary>Creates an empty directory that is removed no later than the end of the run.</summary>
    public static string NewFolder(string name)
    {
        string folder = Path.Combine(s_root.Value, $"{Interlocked.Increment(ref s_next)}-{name}");
        Directory.CreateDirectory(folder);
        return folder;
    }

    public static void NoteProcess(string folder, int processId) =>
        File.WriteAllText(Path.Combine(folder, ProcessFile), processId.ToString(CultureInfo.InvariantCulture));

    public static void SweepOwn()
    {
        if (s_root.IsValueCreated) Sweep(s_root.Value);
    }

    private static string Create()
    {
        foreach (string old in Directory.GetDirectories(Path.GetTempPath(), Prefix + "*"))
        {
            string owner = Path.GetFileName(old)[Prefix.Length..];
            if (int.TryParse(owner, CultureInfo.InvariantCulture, out int id) && !Directory.Exists($"/proc/{id}")) Sweep(old);
        }

        string root = Path.Combine(Path.GetTempPath(), Prefix + Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
        Directory.CreateDirectory(root);
        return root;
    }

    private static void Sweep(string root)
    {
        try
        {
            EndProcesses(root);
            Directory.Delete(root, recursive: true);
        }
        catch (Exception ex) when (ex is IOException or ArgumentException or UnauthorizedAccessException)
        {
            // Another run is cleaning up concurrently, or a file system is still mounted. The next run retries.
        }
    }

    private static void EndProcesses(string root)
    {
        foreach (string file in Directory.GetFiles(root, ProcessFile, SearchOption.AllDirectories))
        {
            string commandLine = $"/proc/{File.ReadAllText(file)}/cmdline";
            if (!File.Exists(commandLine) || !File.ReadAllText(commandLine).Contains(root, StringComparison.Ordinal)) continue;
            using Process process = Process.GetProcessById(int.Parse(File.ReadAllText(file), CultureInfo.InvariantCulture));
            process.Kill();
            process.WaitForExit(TimeSpan.FromSeconds(5));
        }
    }
}
