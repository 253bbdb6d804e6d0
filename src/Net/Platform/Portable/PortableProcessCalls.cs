using System.Runtime.InteropServices;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Net.Platform.Portable;

internal sealed class PortableProcessCalls : IProcessCalls
{
    /// <summary>How long a program may take to react to a Ctrl-C that also reached this process.</summary>
    private static readonly TimeSpan s_interruptGrace = TimeSpan.FromSeconds(5);

    public bool IsChildOfInit => false;

    public void Initialize() => PortableFileCalls.EnableLocking();

    public bool IsOutputRead() => true;

    public bool IsSocket(int descriptor, string inode) => false;

    public void StopIgnoring(PosixSignal signal)
    {
        // .NET cannot change the disposition that a process inherited.
    }

    public void ReleasePages(byte[] array)
    {
        // The GC releases the pages with the array.
    }

    public void PrepareNativeHeap()
    {
        // .NET has no access to that heap.
    }

    public void TrimNativeHeap()
    {
        // .NET has no access to that heap.
    }

    public SpawnedProcess? Start(ProcessLaunch launch, out string failure) => PortableProcess.Start(launch, out failure);

    /// <summary>Killing this process would leave its children running.</summary>
    public IWatchdog? TryCreateWatchdog(out string? failure)
    {
        failure = null;
        return null;
    }

    /// <summary>The file is in the temporary directory until the program exits.</summary>
    public async Task<int> ExecAsync(Func<string, string[]> command, byte[] fileContent)
    {
        using ProcessSignals signals = ProcessSignals.ForEnd();
        // Only this user can enter the directory.
        DirectoryInfo directory = Directory.CreateTempSubdirectory("consul-fast-");
        try
        {
            string path = Path.Combine(directory.FullName, "input.json");
            await File.WriteAllBytesAsync(path, fileContent).ConfigureAwait(false);
            var launch = new ProcessLaunch(command(path)) { InheritsInput = true };
            using PortableProcess process = PortableProcess.Start(launch, out string error)
                ?? throw (error == launch.NotFoundError ? new FileNotFoundException(error) : new IOException(error));
            await using IProcessGroup group = process.Supervise(Console.Error.WriteLine);
            Task<PosixSignal> signal = signals.Caught.ReadAsync().AsTask();
            if (await Task.WhenAny(group.Exited, signal).ConfigureAwait(false) == signal)
            {
                if (await signal.ConfigureAwait(false) == PosixSignal.SIGINT)
                    await group.Exited.EndsWithinAsync(s_interruptGrace, TimeProvider.System).ConfigureAwait(false);
                group.Kill();
            }

            return (await group.Exited.ConfigureAwait(false)).Code is >= 0 and int code ? code : 1;
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }
}
