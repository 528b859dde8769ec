SELECT subject, bool_or(age_group = 'under_45') AS young, least(count(*), 4) AS lines
FROM retail.purchase GROUP BY subject
