using System.Net;
using Consul.Fast.Net.Datagrams;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Cluster.Tests;

/// <summary>An in-memory UDP socket. Thread safe.</summary>
internal sealed class MemoryDatagramEndpoint(MemoryHost host, IPEndPoint local) : IDatagramEndpoint
{
    private readonly Queue<(PeerAddress From, byte[] Payload)> _received = new();
    private Action? _notify;

    public IPEndPoint LocalEndPoint => local;

    public DatagramMode Mode => DatagramMode.Portable;

    public DatagramStatistics Statistics => default;

    public ValueTask<int> ReceiveAsync(DatagramBatch batch) => throw new NotSupportedException($"gossip uses {nameof(Watch)}");

    public IDisposable Watch(SocketPoller poller, Action onArrival)
    {
        lock (host.Network.Gate) _notify = () => poller.Post(new WorkItem(onArrival));
        return this;
    }

    public int Receive(DatagramBatch batch)
    {
        int count = 0;
        lock (host.Network.Gate)
        {
            for (; count < batch.Capacity && _received.TryDequeue(out (PeerAddress From, byte[] Payload) datagram); count++)
            {
                datagram.Payload.CopyTo(batch.Slot(count));
                batch.SetReceived(count, datagram.From, datagram.Payload.Length, isTruncated: false);
            }
        }

        batch.EndReceive(count, host.Time.GetTimestamp());
        return count;
    }

    public DatagramStatus Send(PeerAddress to, ReadOnlySpan<byte> payload, PeerAddress from = default)
    {
        IPEndPoint target = to.ToIPEndPoint();
        byte[] copy = payload.ToArray();
        lock (host.Network.Gate)
        {
            if (host.IsDead) return DatagramStatus.Closed;
            host.Network.SendDatagram(
                local.Address, target.Address,
                () => host.Network.FindHost(target.Address)?.Endpoints.GetValueOrDefault(target.Port)?.OnArrival(local, copy));
            return DatagramStatus.Sent;
        }
    }

    public ValueTask<int> SendAsync(DatagramBatch batch)
    {
        for (int i = 0; i < batch.Count; i++) batch.SetStatus(i, Send(batch[i].Address, batch.Payload(i)));
        return new(Enumerable.Range(0, batch.Count).Count(i => batch[i].Status == DatagramStatus.Sent));
    }

    public void Dispose()
    {
        lock (host.Network.Gate) host.Endpoints.Remove(local.Port);
    }

    private void OnArrival(IPEndPoint from, byte[] payload)
    {
        _received.Enqueue((PeerAddress.From(from), payload));
        _notify?.Invoke();
    }
}
