using System.Globalization;
using Consul.Fast.Perf.State;

const string Usage = """
    Measures the replicated state alone: memory, commands, reads, saving and restoring. Times are CPU time, the best of all rounds.

    usage: state [-keys=1000000] [-value=100] [-rounds=3]
      -value     bytes of each value; they do not compress, and are at least 16
    """;

var settings = new Dictionary<string, string>(StringComparer.Ordinal);
foreach (string argument in args)
{
    string[] parts = argument.Split('=', 2);
    if (parts.Length < 2 || parts[0] is not ("-keys" or "-value" or "-rounds"))
    {
        await Console.Error.WriteLineAsync($"{argument}\n\n{Usage}");
        return 1;
    }

    settings[parts[0]] = parts[1];
}

int valueBytes = Number("-value", 100);
if (valueBytes < 16)
{
    await Console.Error.WriteLineAsync($"-value={valueBytes} is too small\n\n{Usage}");
    return 1;
}

var run = new StateRun(Number("-keys", 1_000_000), valueBytes, Number("-rounds", 3));
run.Fill();
run.Read();
run.SaveAndRestore();
run.Apply();
return 0;

int Number(string setting, int otherwise) =>
    settings.TryGetValue(setting, out string? text) ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;
