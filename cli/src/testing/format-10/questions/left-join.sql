SELECT coalesce(k.clicked, 'no'), count(*)
FROM ads LEFT JOIN (SELECT subject, 'yes' AS clicked FROM clicks) k USING (subject)
GROUP BY 1
