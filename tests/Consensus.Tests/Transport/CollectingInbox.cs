using System.Collections.Concurrent;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;

namespace Consul.Fast.Consensus.Tests.Transport;

/// <summary>Records what a transport delivers. A request gets a response only if <see cref="Handler"/> returns one.</summary>
internal sealed class CollectingInbox : IRaftInbox
{
    public ConcurrentQueue<(string Peer, RaftRequest Request, RaftResponse Response)> Responses { get; } = new();

    public ConcurrentQueue<string> ReplyAddresses { get; } = new();

    public ConcurrentQueue<(string Peer, RaftRequest Request)> Failures { get; } = new();

    public ConcurrentQueue<(RaftRequest Request, IRaftReply Reply)> Requests { get; } = new();

    public Func<RaftRequest, RaftResponse?> Handler { get; set; } = static _ => null;

    /// <summary>Consumes the state stream that follows a snapshot request.</summary>
    public Func<InstallSnapshotRequest, Stream, Task<RaftResponse>>? Receive { get; set; }

    public void OnRequest(RaftRequest request, IRaftReply reply)
    {
        Requests.Enqueue((request, reply));
        if (Handler(request) is { } response) reply.Reply(response);
    }

    public void OnSnapshot(InstallSnapshotRequest request, Stream state, IRaftReply reply)
    {
        Requests.Enqueue((request, reply));
        if (Receive is { } receive) _ = ReceiveAsync(receive(request, state), reply);
    }

    public void OnResponse(string peerId, string address, RaftRequest request, RaftResponse response)
    {
        ReplyAddresses.Enqueue(address);
        Responses.Enqueue((peerId, request, response));
    }

    public void OnFailed(string peerId, RaftRequest request) => Failures.Enqueue((peerId, request));

    private static async Task ReceiveAsync(Task<RaftResponse> receiving, IRaftReply reply)
    {
        try
        {
            reply.Reply(await receiving);
        }
        catch (IOException broken)
        {
            reply.Reply(new InstallSnapshotResponse(0, Success: false), broken.Message);
        }
    }
}
