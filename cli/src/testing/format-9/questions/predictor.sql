SELECT subject, bool_or(age_group = 'under_45') AS young, sum(spend) AS spent, bool_or(product_group = 'tea') AS tea
FROM retail.purchase GROUP BY subject
