namespace Redoubt.Storage.History;

/// <summary>Reads the sections of summaries, on this disk or in the archive.</summary>
internal interface ISummaries
{
    /// <exception cref="SummaryLostException">It is missing or corrupt.</exception>
    byte[] Read(Summary summary, SummarySection section);

    /// <inheritdoc cref="Read"/>
    EndingReader EndingsOf(Summary summary) => new(summary, Read(summary, SummarySection.Endings));

    /// <inheritdoc cref="Read"/>
    OpenTransactions OpenAfter(Summary summary) => OpenTransactions.Read(Read(summary, SummarySection.Open));
}
