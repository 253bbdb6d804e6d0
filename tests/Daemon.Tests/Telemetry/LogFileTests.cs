using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Telemetry.Logging;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Tests.Telemetry;

/// <summary>Tests log file naming, rotation and pruning.</summary>
public sealed class LogFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("consul-fast-log-").FullName;
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero));

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(0, 4)]
    [InlineData(2, 3)]
    [InlineData(-1, 1)]
    public void Rotates_by_size_and_retains_the_configured_number_of_files(int keep, int files)
    {
        using (var output = new FileLogOutput(Config("/") with { RotateBytes = 1, RotateMaxFiles = keep }, _time))
        {
            Write(output, "1", "2", "3", "4");
        }

        Assert.Equal(files, Names().Length);
        Assert.All(Names(), static name => Assert.Matches(@"^consul-\d{19}\.log$", name));
        Assert.Equal("4\n", File.ReadAllText(Path.Combine(_folder, Names()[^1])));
    }

    [Fact]
    public void Rotates_by_age_regardless_of_the_wall_clock()
    {
        using var output = new FileLogOutput(Config("/x.txt") with { RotateDuration = TimeSpan.FromHours(1) }, _time);
        Write(output, "1");
        _time.Advance(TimeSpan.FromMinutes(59));
        Write(output, "2");
        _time.Advance(TimeSpan.FromMinutes(1));
        Write(output, "3");
        Assert.Equal(["1\n2\n", "3\n"], Names().Select(name => File.ReadAllText(Path.Combine(_folder, name))));
        Assert.All(Names(), static name => Assert.Matches(@"^x-\d{19}\.txt$", name));
    }

    [Fact]
    public void Startup_prunes_only_old_log_files()
    {
        string[] others = ["consul-notes.log", "consul-20260101.log", "consul-1700000000000000000.log.gz", "consul.log",
            "other-1700000000000000000.log", "consul-170000000000000000x.log"];
        foreach (string name in others) File.WriteAllText(Path.Combine(_folder, name), "");
        for (int i = 0; i < 6; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            new FileLogOutput(Config("/") with { RotateMaxFiles = 2 }, _time).Dispose();
        }

        string[] left = Names();
        Assert.All(others, name => Assert.Contains(name, left));
        Assert.Equal(others.Length + 3, left.Length);
    }

    [Fact]
    public void Wildcard_in_the_file_name_is_literal()
    {
        File.WriteAllText(Path.Combine(_folder, "ab-1700000000000000000.log"), "");
        new FileLogOutput(Config("/a*.log") with { RotateMaxFiles = -1 }, _time).Dispose();
        Assert.Contains("ab-1700000000000000000.log", Names());
    }

    [Fact]
    public void Deleted_directory_is_recreated()
    {
        using var output = new FileLogOutput(Config("/") with { RotateMaxFiles = 1, RotateBytes = 1 }, _time);
        Write(output, "1");
        Directory.Delete(_folder, recursive: true);
        Write(output, "2");
        Assert.Single(Names());
    }

    /// <summary>The directory name may be a typo, so the directory is not created.</summary>
    [Fact]
    public void Missing_directory_is_a_startup_error()
    {
        Assert.Throws<DirectoryNotFoundException>(() => new FileLogOutput(Config("/none/x"), _time));
        var ex = Assert.Throws<ConfigException>(() => AgentLogging.Create(Config("/none/x"), Stream.Null));
        Assert.Equal($"Failed to setup logging: open {_folder}/none/x: no such file or directory", ex.Message);
        Assert.Empty(Directory.GetDirectories(_folder));
    }

    [Fact]
    public void Failure_to_create_a_file_is_reported_and_loses_no_lines()
    {
        string sub = Directory.CreateDirectory(Path.Combine(_folder, "sub")).FullName;
        using var output = new FileLogOutput(Config("/sub/") with { RotateBytes = 1 }, _time);
        Write(output, "1");
        Directory.Delete(sub, recursive: true);
        File.WriteAllText(sub, "in the way");
        Assert.Equal(0, output.Write([Line("2")], out string? error));
        Assert.NotNull(error);
        File.Delete(sub);
        Write(output, "2");
        Assert.Equal("2\n", File.ReadAllText(Assert.Single(Directory.GetFiles(sub))));
    }

    private LoggingConfig Config(string file) => new() { File = _folder + file };

    private string[] Names() =>
        [.. Directory.GetFiles(_folder).Select(static path => Path.GetFileName(path)).Order(StringComparer.Ordinal)];

    private static void Write(FileLogOutput output, params string[] lines)
    {
        LogLine[] all = [.. lines.Select(Line)];
        Assert.Equal(all.Length, output.Write(all, out string? error));
        Assert.Null(error);
    }

    private static LogLine Line(string text) =>
        new(new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero), LogLevel.Information, Encoding.UTF8.GetBytes(text + "\n"));
}
