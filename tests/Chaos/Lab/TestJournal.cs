using System.Diagnostics;
using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests.Lab;

/// <summary>
/// A timestamped event log of one test, plus related files. When the test fails, they are saved to a folder that the failure message names.
/// If <c>CONSUL_FAST_CHAOS_LOGS</c> names a folder, every test's files are saved there. Thread safe.
/// </summary>
internal sealed class TestJournal
{
    private const string Variable = "CONSUL_FAST_CHAOS_LOGS";
    private readonly Stopwatch _watch = Stopwatch.StartNew();
    private readonly Lock _gate = new();
    private readonly List<string> _retained = [];
    private readonly ITestOutputHelper _output;
    private readonly string _name;
    private readonly string _file;

    public TestJournal(ITestOutputHelper output, string name)
    {
        (_output, _name) = (output, name);
        _file = Path.Combine(Leftovers.NewFolder(name), "diary.log");
        _retained.Add(_file);
    }

    /// <summary>A name unique to this test, used in the names of its networks and folders.</summary>
    public string Lab { get; } = LabNetwork.NewName();

    public TimeSpan Now => _watch.Elapsed;

    public void Note(string what)
    {
        string now = DateTime.UtcNow.ToString("HH:mm:ss.fff", CultureInfo.InvariantCulture);
        string line = string.Create(CultureInfo.InvariantCulture, $"{now} {_watch.Elapsed.TotalSeconds,8:F3} {what}");
        lock (_gate)
        {
            File.AppendAllText(_file, line + "\n");
            _output.WriteLine(line);
        }
    }

    /// <summary>Returns the path for a new file that is saved with the diary.</summary>
    public string NewFile(string name)
    {
        string file = Path.Combine(Path.GetDirectoryName(_file)!, name);
        Keep(file);
        return file;
    }

    /// <summary>Registers a file to be saved with the diary.</summary>
    public void Keep(string file)
    {
        lock (_gate) _retained.Add(file);
    }

    /// <summary>Runs a test and checks that it leaked no resources. On failure, the error names the folder with the test's files.</summary>
    public async Task RunAsync(Func<Task> test)
    {
        try
        {
            await test();
            await Remains.None(Lab);
            if (Environment.GetEnvironmentVariable(Variable) is { Length: > 0 }) Save();
        }
        catch (Exception ex)
        {
            Note($"FAILED: {ex.Message}");
            throw new InvalidOperationException($"{ex.Message}\nDiary and logs: {Save()}", ex);
        }
    }

    /// <returns>The folder that the files were saved to.</returns>
    public string Save()
    {
        string root = Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } actual
            ? actual
            : Path.Combine(Path.GetTempPath(), "consul-fast-chaos");
        string name = string.Create(CultureInfo.InvariantCulture, $"{DateTime.UtcNow:yyyyMMdd-HHmmss}-{Environment.ProcessId}-{_name}");
        string folder = Path.Combine(root, name);
        Directory.CreateDirectory(folder);
        lock (_gate)
        {
            foreach (string file in _retained.Where(File.Exists))
            {
                File.Copy(file, Path.Combine(folder, Path.GetFileName(file)), overwrite: true);
            }
        }

        return folder;
    }
}
