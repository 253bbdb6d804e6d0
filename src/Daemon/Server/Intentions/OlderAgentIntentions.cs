using System.Collections.Concurrent;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Intentions;

/// <summary>Converts intentions for agents that may not enforce them, and logs once for each that becomes a deny. Thread safe.</summary>
internal sealed class OlderAgentIntentions(ILogger logger)
{
    private const int ReportedMax = 4096;

    private readonly ConcurrentDictionary<(string Source, string Destination, ulong Index), bool> _reported = new();

    /// <inheritdoc cref="IntentionList.ForOlderAgents"/>
    public Intention Convert(Intention intention, bool knowsJwt)
    {
        Intention shown = IntentionList.ForOlderAgents(intention, knowsJwt);
        if (ReferenceEquals(shown, intention)) return shown;
        if (!_reported.TryAdd((intention.SourceName, intention.DestinationName, intention.ModifyIndex), true)) return shown;
        IntentionLog.SentAsDeny(logger, intention.SourceName, intention.DestinationName);
        if (_reported.Count > ReportedMax) _reported.Clear();
        return shown;
    }
}
