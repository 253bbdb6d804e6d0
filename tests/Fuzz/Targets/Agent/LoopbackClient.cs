using System.Net;
using System.Net.Sockets;
using Consul.Fast.Fuzz.Mutation;

namespace Consul.Fast.Fuzz.Targets.Agent;

/// <param name="IsClosed">Whether the agent closed the connection.</param>
internal readonly record struct Response(string Text, bool IsClosed);

/// <summary>Sends bytes to a port of the fuzzed agent, on a new connection.</summary>
internal static class LoopbackClient
{
    private const int PollsMax = 4000;
    private const int ResponseLengthMax = 1024 * 1024;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>A process that uses more CPU time than this during a poll is still working on the request.</summary>
    private static readonly TimeSpan IdleCpuTime = TimeSpan.FromMilliseconds(1);

    /// <summary>Returns what the agent sends until it closes the connection, completes its response, or stays idle.</summary>
    /// <param name="idlePolls">
    /// The timeout. It counts polls instead of time, because the polling thread is delayed as much as the agent on a busy machine.
    /// </param>
    public static Response Send(int port, byte[] request, int idlePolls, Func<string, bool>? isComplete = null)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        // A reset leaves no socket in TIME_WAIT.
        (socket.LingerState, socket.NoDelay, socket.SendTimeout) = (new LingerOption(true, 0), true, 1000);
        socket.Connect(IPAddress.Loopback, port);
        // The agent may respond and close the connection before it has read everything.
        socket.Send(request, SocketFlags.None, out _);
        Span<byte> buffer = stackalloc byte[32 * 1024];
        string response = "";
        for (int polls = 0; idlePolls > 0 && polls < PollsMax && response.Length < ResponseLengthMax; polls++)
        {
            TimeSpan before = Environment.CpuUsage.TotalTime;
            if (!socket.Poll(PollInterval, SelectMode.SelectRead))
            {
                if (Environment.CpuUsage.TotalTime - before < IdleCpuTime) idlePolls--;
                continue;
            }

            int length = socket.Receive(buffer, SocketFlags.None, out _);
            if (length == 0) return new Response(response, IsClosed: true);
            response += Tree.ToText(buffer[..length]);
            if (isComplete?.Invoke(response) == true) break;
        }

        return new Response(response, IsClosed: false);
    }
}
