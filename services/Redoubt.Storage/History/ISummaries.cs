namespace Redoubt.Storage.History;

/// <summary>Reads the sections of summaries, on this disk or in the archive.</summary>
internal interface ISummaries
{
    /// <exception cref="SummaryLostException">It is missing or corrupt.</exception>
    byte[] Read(Summary summary, SummarySection section);

    EndingReader EndingsOf(Summary summary) => new(summary, Read(summary, SummarySection.Endings));

    OpenTransactions OpenAfter(Summary summary) => OpenTransactions.Read(Read(summary, SummarySection.Open));
}
