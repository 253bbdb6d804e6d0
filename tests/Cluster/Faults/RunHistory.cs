namespace Consul.Fast.Cluster.Tests.Faults;

/// <summary>Records the faults, requests and stream events of a run with their virtual times. Thread safe.</summary>
internal sealed class RunHistory(TimeProvider time)
{
    private const int PrintedLines = 30, LineLengthMax = 400;

    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private readonly List<string> _steps = [], _lines = [];

    public TimeSpan Now => time.GetElapsedTime(_start);

    public string Summary
    {
        get
        {
            lock (_gate) return $"{_lines.Count} requests and events in {Now.TotalSeconds:F0} virtual seconds";
        }
    }

    /// <summary>Records a step of the run, such as a fault. A failure prints all steps.</summary>
    public void AddStep(string text)
    {
        lock (_gate)
        {
            Add(text);
            _steps.Add(_lines[^1]);
        }
    }

    /// <summary>Records a request or an event. A failure prints only the latest.</summary>
    public void Add(string text)
    {
        string line = $"{Now.TotalSeconds,8:F3} {text[..Math.Min(text.Length, LineLengthMax)].ReplaceLineEndings(" ")}";
        lock (_gate) _lines.Add(line);
    }

    /// <summary>Writes the whole history and the agents' logs to a new folder, and returns an excerpt that names the folder.</summary>
    public string Save(int seed, IEnumerable<ClusterAgent> agents)
    {
        string folder = Directory.CreateTempSubdirectory($"consul-fast-faults-{seed}-").FullName;
        foreach (ClusterAgent agent in agents) File.WriteAllText(Path.Combine(folder, $"{agent.Name}.log"), $"{agent.Log}");
        lock (_gate)
        {
            File.WriteAllLines(Path.Combine(folder, "history.log"), _lines);
            string[] excerpt = ["Steps:", .. _steps, "Latest requests and events:", .. _lines.TakeLast(PrintedLines)];
            return $"{string.Join('\n', excerpt)}\nFull history and logs: {folder}";
        }
    }
}
