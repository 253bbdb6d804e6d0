using System.Diagnostics;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>A headless browser with an empty temporary profile.</summary>
internal sealed class Chromium : IAsyncDisposable
{
    private const string Program = "chromium";
    private const string Announcement = "DevTools listening on ";

    private readonly Process _process;

    private Chromium(Process process, DevTools tools)
    {
        _process = process;
        Tools = tools;
    }

    public DevTools Tools { get; }

    public static bool IsInstalled => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .Any(static folder => folder.Length > 0 && File.Exists(Path.Combine(folder, Program)));

    public static async Task<Chromium> StartAsync()
    {
        string folder = Leftovers.NewFolder("browser");
        string[] arguments =
        [
            "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
            // Unload pages on navigation, and don't throttle background pages.
            "--disable-back-forward-cache", "--disable-renderer-backgrounding", "--disable-backgrounding-occluded-windows", "--disable-dev-shm-usage",
            "--disable-sync", "--remote-debugging-port=0", $"--user-data-dir={Path.Combine(folder, "profile")}",
            .. Environment.IsPrivilegedProcess ? new[] { "--no-sandbox" } : [], "about:blank",
        ];
        var start = new ProcessStartInfo(Program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        Process process = Process.Start(start)!;
        Leftovers.NoteProcess(folder, process.Id);
        var output = new ProcessOutput(process);
        try
        {
            await Until.True(() => output.Contains(Announcement) || process.HasExited, "the browser to start", TimeSpan.FromMinutes(2));
            string line = output.Text.Split('\n').FirstOrDefault(static line => line.StartsWith(Announcement, StringComparison.Ordinal))
                ?? throw new InvalidOperationException($"The browser exited during startup.\n{output.Text}");
            return new Chromium(process, await DevTools.ConnectAsync(new Uri(line[Announcement.Length..].Trim())));
        }
        catch
        {
            process.Kill(entireProcessTree: true);
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Tools.DisposeAsync();
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
