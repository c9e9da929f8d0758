namespace Redoubt.History.Scripts;

/// <summary>A condition that staged rows must not meet, with the reason to report.</summary>
/// <param name="Condition">Holds for a staged row <c>s</c> that fails.</param>
internal sealed record Check(TableChanges Changes, string Condition, string Reason)
{
    /// <summary>PL/pgSQL that raises an error if a row fails. With EXISTS, the planner would bet on an early match.</summary>
    public string Guard =>
        $"IF (SELECT count(*) FROM {Changes.Stage} s WHERE {Condition}) > 0 THEN\n    RAISE integrity_constraint_violation USING MESSAGE = "
        + $"{Rows.SqlText.Literal($"Nothing was changed, because of a row in {Changes.Target.Table.Display}: {Reason}.")};\n  END IF";
}
