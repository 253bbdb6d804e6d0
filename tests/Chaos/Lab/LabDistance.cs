using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using System.Text;
using System.Threading.Channels;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Chaos.Tests.Lab;

/// <summary>
/// Adds latency between servers by routing their packets through this process, which delays them. Each server has a TUN device that this
/// process holds open. Needs no kernel support for delays.
/// </summary>
internal sealed partial class LabDistance : IDisposable
{
    private const string Device = "/dev/net/tun";
    private const ulong AttachDevice = 0x400454ca;
    private const short PacketsOnly = 0x0001 | 0x1000;
    private const int NameBytes = 16;
    private const int RequestBytes = 40;
    private const int DestinationOffset = 16;
    private const int PacketBytesMax = 65536;
    private const int QueuedMax = 10_000;

    private readonly CancellationTokenSource _stop = new();
    private readonly SafeFileHandle[] _ends;
    private readonly Channel<(long Due, byte[] Packet)>[,] _datacenters;
    private readonly IPAddress[] _addresses;

    /// <param name="servers">The number of servers.</param>
    /// <param name="getDelay">The one-way delay from one server to another; zero leaves the pair's route unchanged.</param>
    public LabDistance(LabNetwork network, int servers, Func<int, int, TimeSpan> getDelay)
    {
        _addresses = [.. Enumerable.Range(0, servers).Select(server => IPAddress.Parse(network.Address(server)))];
        _ends = [.. Enumerable.Range(0, servers).Select(server => Open(network, server))];
        _datacenters = new Channel<(long, byte[])>[servers, servers];
        for (int from = 0; from < servers; from++)
        {
            string device = GetName(network, from);
            for (int to = 0; to < servers; to++)
            {
                TimeSpan delay = getDelay(from, to);
                if (from == to || delay == TimeSpan.Zero) continue;
                Tool.Run("ip", "-n", network.Namespace(from), "route", "add", network.Address(to), "dev", device, "src", network.Address(from));
                var way = Channel.CreateBounded<(long, byte[])>(new BoundedChannelOptions(QueuedMax) { FullMode = BoundedChannelFullMode.DropWrite });
                _datacenters[from, to] = way;
                int end = to;
                _ = Task.Run(() => DeliverAsync(way.Reader, end));
            }

            int begin = from;
            var reader = new Thread(() => Read(begin, getDelay)) { IsBackground = true, Name = device };
            reader.Start();
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        // The devices are removed with their namespaces, which also ends the reader threads.
        foreach (SafeFileHandle end in _ends) end.Dispose();
        _stop.Dispose();
    }

    private static string GetName(LabNetwork network, int server) => $"{network.Namespace(server)}t";

    private static SafeFileHandle Open(LabNetwork network, int server)
    {
        SafeFileHandle handle = File.OpenHandle(Device, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        byte[] request = new byte[RequestBytes];
        Encoding.ASCII.GetBytes(GetName(network, server), request);
        BitConverter.TryWriteBytes(request.AsSpan(NameBytes), PacketsOnly);
        if (Control(handle, AttachDevice, request) != 0)
            throw new InvalidOperationException($"{Device}: error {Marshal.GetLastPInvokeError().ToString(CultureInfo.InvariantCulture)}");
        Tool.Run("ip", "link", "set", GetName(network, server), "netns", network.Namespace(server));
        Tool.Run("ip", "-n", network.Namespace(server), "link", "set", GetName(network, server), "up");
        return handle;
    }

    private void Read(int from, Func<int, int, TimeSpan> getDelay)
    {
        byte[] packet = new byte[PacketBytesMax];
        try
        {
            while (!_stop.IsCancellationRequested)
            {
                int length = (int)ReadPacket(_ends[from], packet, packet.Length);
                if (length < 0) return;
                if (length < DestinationOffset + 4) continue;
                int to = Array.IndexOf(_addresses, new IPAddress(packet.AsSpan(DestinationOffset, 4)));
                if (to < 0 || _datacenters[from, to] is not { } way) continue;
                long due = Stopwatch.GetTimestamp() + (long)(getDelay(from, to).TotalSeconds * Stopwatch.Frequency);
                way.Writer.TryWrite((due, packet[..length]));
            }
        }
        catch (ObjectDisposedException)
        {
            // The lab is shutting down.
        }
    }

    private async Task DeliverAsync(ChannelReader<(long Due, byte[] Packet)> way, int to)
    {
        try
        {
            await foreach ((long due, byte[] packet) in way.ReadAllAsync(_stop.Token))
            {
                TimeSpan left = Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due);
                if (left > TimeSpan.Zero) await Task.Delay(left, _stop.Token);
                // A packet that cannot be delivered is lost, as on any network.
                _ = WritePacket(_ends[to], packet, packet.Length);
            }
        }
        catch (Exception exception) when (exception is ObjectDisposedException or OperationCanceledException)
        {
            // The lab is shutting down.
        }
    }

    /// <summary>The TUN device is not seekable, which the runtime's file APIs require.</summary>
    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    private static partial nint ReadPacket(SafeFileHandle file, byte[] packet, nint size);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint WritePacket(SafeFileHandle file, byte[] packet, nint size);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, ulong operation, byte[] argument);
}
