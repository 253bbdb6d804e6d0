using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Platform.Portable;

/// <summary>The facts that .NET reports on every operating system.</summary>
internal sealed class PortableHostInfo : IHostInfo
{
    public SystemInfo ReadSystem()
    {
        Process[] processes = Process.GetProcesses();
        foreach (Process process in processes) process.Dispose();
        string version = Environment.OSVersion.Version.ToString();
        return new SystemInfo(
            Environment.MachineName, BootTime: DateTimeOffset.UtcNow.ToUnixTimeSeconds() - ReadUptime(), processes.Length,
            Distribution: RuntimeInformation.OSDescription, Family: CurrentPlatform.SystemName, version, version, IsGuest: false);
    }

    public long ReadUptime() => Environment.TickCount64 / 1000;

    public string? ReadBootId() => null;

    public string? ReadHostId() => null;

    /// <summary>Returns the figures that the GC has read at its last collection. They reflect a container's memory limit.</summary>
    public IReadOnlyDictionary<string, long> ReadMemory()
    {
        if (GC.CollectionCount(0) == 0) GC.Collect(0);
        GCMemoryInfo memory = GC.GetGCMemoryInfo();
        long total = memory.TotalAvailableMemoryBytes, free = Math.Max(0, total - memory.MemoryLoadBytes);
        return new Dictionary<string, long> { ["MemTotal"] = total, ["MemAvailable"] = free, ["MemFree"] = free };
    }

    public IReadOnlyList<ProcessorInfo> ReadProcessors() =>
        [.. Enumerable.Range(0, Environment.ProcessorCount).Select(static number => new ProcessorInfo(number))];

    public IReadOnlyList<CpuTimes> ReadCpuTimes() => [];

    public (ulong Total, ulong Free) CountInodes(string path) => default;

    public string? FindMountedDirectory(string mountPoint) => null;

    /// <summary>.NET does not list routes, so this selects the first active interface that has an IPv4 gateway.</summary>
    public string? FindDefaultInterface() => NetworkInterface.GetAllNetworkInterfaces().FirstOrDefault(static network =>
        network.OperationalStatus == OperationalStatus.Up && network.GetIPProperties().GatewayAddresses.Any(static gateway =>
            gateway.Address.AddressFamily == AddressFamily.InterNetwork && !gateway.Address.Equals(IPAddress.Any)))?.Name;

    public IReadOnlyList<HostAddress> ListAddresses() =>
    [
        .. from network in NetworkInterface.GetAllNetworkInterfaces()
           from address in network.GetIPProperties().UnicastAddresses
           select new HostAddress(network.Name, new IPAddress(address.Address.GetAddressBytes()), address.PrefixLength)
           {
               IsUp = network.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown,
               IsLoopback = network.NetworkInterfaceType == NetworkInterfaceType.Loopback,
               IsPointToPoint = network.NetworkInterfaceType is NetworkInterfaceType.Tunnel or NetworkInterfaceType.Ppp,
               SupportsMulticast = network.SupportsMulticast,
           },
    ];

    public (TimeSpan Cpu, long Memory)? MeasureProcess(long id)
    {
        try
        {
            using var process = Process.GetProcessById(checked((int)id));
            return (process.TotalProcessorTime, process.WorkingSet64);
        }
        catch (Exception ex) when (ex is ArgumentException or InvalidOperationException or OverflowException)
        {
            return null;
        }
        catch (Win32Exception ex)
        {
            throw new IOException($"cannot measure process {id}: {ex.Message}", ex);
        }
    }

    /// <summary>.NET does not report the names of threads.</summary>
    public IReadOnlyDictionary<string, (string Name, long Time)> ReadThreads()
    {
        using var process = Process.GetCurrentProcess();
        Dictionary<string, (string Name, long Time)> threads = [];
        foreach (ProcessThread thread in process.Threads)
        {
            try
            {
                threads[thread.Id.ToString(CultureInfo.InvariantCulture)] = ("thread", (long)thread.TotalProcessorTime.TotalNanoseconds);
            }
            catch (Exception ex) when (ex is InvalidOperationException or Win32Exception)
            {
                // The thread has just exited.
            }
        }

        return threads;
    }

    public CpuContention ReadCpuContention() => default;

    public long CountThreads()
    {
        using var process = Process.GetCurrentProcess();
        return process.Threads.Count;
    }

    public long CountDescriptors()
    {
        using var process = Process.GetCurrentProcess();
        return process.HandleCount;
    }

    public long? ReadLimit(ProcessLimit limit) => null;
}
