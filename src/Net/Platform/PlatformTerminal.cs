using Consul.Fast.Net.Platform.Linux;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net.Platform;

/// <summary>The terminal of an interactive command.</summary>
public static class PlatformTerminal
{
    private static readonly TimeSpan s_foregroundPollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Returns the lines that the user types; none if stdin is not a terminal. On Linux, a background job waits until it is in the
    /// foreground, instead of being suspended. A read cannot be canceled.
    /// </summary>
    public static async IAsyncEnumerable<string> ReadLinesAsync()
    {
        if (Console.IsInputRedirected) yield break;
        using IDisposable? ignored = CurrentPlatform.IsPortable ? null : SignalActions.IgnoreTemporarily(SignalNumber.TerminalInput);
        // .NET's console reconfigures the terminal before it reads, which also suspends a background job.
        using var reader = new StreamReader(CurrentPlatform.IsPortable
            ? Console.OpenStandardInput() : new FileStream(new SafeFileHandle(0, ownsHandle: false), FileAccess.Read, bufferSize: 0));
        while (await ReadLineAsync(reader).ConfigureAwait(false) is { } line) yield return line;
    }

    private static async Task<string?> ReadLineAsync(StreamReader reader)
    {
        while (true)
        {
            try
            {
                return await Task.Factory.StartNew(
                    reader.ReadLine, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
            }
            catch (IOException)
            {
                // The reads of a background job fail, and no signal reports its move to the foreground.
                await Task.Delay(s_foregroundPollInterval).ConfigureAwait(false);
            }
        }
    }
}
